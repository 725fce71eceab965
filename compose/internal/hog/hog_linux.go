package hog

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"pestle/history/stream"
)

const block = 1 << 20 // bytes allocated at a time

// Starve marks the process victim as the OOM killer's first choice and allocates limit
// bytes, rounded up to a multiple of 1 MiB. The caller must run as the same user as the
// victim. Before each MiB, Starve prints the monotonic time in ns, unless the victim has been killed.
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
		now := stream.Now()
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", victim)) // empty if the victim is gone
		if isUnharmed(string(status)) {
			fmt.Println(now)
		}
		if _, err := unix.Pwrite(fd, zeros, at); err != nil {
			return fmt.Errorf("allocate %d bytes of memory: %w", at+block, err)
		}
	}
	return nil
}

// isUnharmed reports whether a file /proc/PID/status shows a process that has not been sent SIGKILL.
// That signal stays pending until the process is gone.
func isUnharmed(status string) bool {
	_, mask, _ := strings.Cut(status, "\nShdPnd:")
	var pending uint64
	_, err := fmt.Sscanf(mask, "%x", &pending)
	return err == nil && pending&(1<<(unix.SIGKILL-1)) == 0
}
