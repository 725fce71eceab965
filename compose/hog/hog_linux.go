package hog

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

const block = 1 << 20 // bytes allocated at a time

// Starve marks the process victim as the OOM killer's first choice and allocates limit
// bytes, rounded up to a multiple of 1 MiB. The caller must run as the same user as the
// victim.
func Starve(victim int, limit int64) error {
	const first = "1000" // the highest oom_score_adj, so the victim is killed first
	if err := os.WriteFile(fmt.Sprintf("/proc/%d/oom_score_adj", victim), []byte(first), 0); err != nil {
		return fmt.Errorf("mark the target process for the OOM killer: %w", err)
	}
	fd, err := unix.MemfdCreate("hog", unix.MFD_CLOEXEC)
	if err != nil {
		return fmt.Errorf("create an in-memory file: %w", err)
	}
	zeros := make([]byte, block)
	for at := int64(0); at < limit; at += block {
		if _, err := unix.Pwrite(fd, zeros, at); err != nil {
			return fmt.Errorf("allocate %d bytes of memory: %w", at+block, err)
		}
	}
	return nil
}
