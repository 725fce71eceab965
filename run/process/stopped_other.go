//go:build !linux

package process

// awaitStopped assumes that SIGSTOP worked, because this platform has no /proc to check.
func awaitStopped(int) error { return nil }
