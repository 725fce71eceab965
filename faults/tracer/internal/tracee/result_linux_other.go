//go:build linux && !amd64 && !arm64

package tracee

// SetsResults says whether SetResult works on this architecture.
const SetsResults = false

// SetResult does nothing on this architecture.
func SetResult(int, int64) {}

// SetThirdArgument does nothing on this architecture.
func SetThirdArgument(int, uint64) {}
