//go:build !linux

package processgroup

// stopThreads does nothing, because processes are traced only on Linux.
func stopThreads(int) bool { return false }
