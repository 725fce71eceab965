//go:build !linux

package process

// awaitStopped assumes that SIGSTOP worked, because this platform has no /proc to check.
func awaitStopped(int) error { return nil }

// groupAlive assumes that a process group ends with its leader, for the same reason.
func groupAlive(int) bool { return false }
