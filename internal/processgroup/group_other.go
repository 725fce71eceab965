//go:build !linux

package processgroup

// AwaitStopped assumes that SIGSTOP worked, because this platform has no /proc to check.
func AwaitStopped(int) error { return nil }

// Alive assumes that a process group ends with its leader, for the same reason.
func Alive(int) bool { return false }
