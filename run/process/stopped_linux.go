package process

import (
	"bytes"
	"fmt"
	"os"
	"time"
)

// awaitStopped waits until the kernel reports that the process is stopped.
func awaitStopped(pid int) error {
	const within = 5 * time.Second
	for began := time.Now(); time.Since(began) < within; time.Sleep(time.Millisecond) {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		if err != nil {
			return fmt.Errorf("check whether process %d is stopped: %w", pid, os.ErrProcessDone)
		}
		// The command name, in parentheses, may contain any character, so parse after the
		// last ')'.
		if state := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:]); len(state) > 0 && state[0][0] == 'T' {
			return nil
		}
	}
	return fmt.Errorf("process %d is still running %v after SIGSTOP", pid, within)
}
