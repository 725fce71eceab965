package processgroup

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
)

// groupStates returns the scheduler state, such as "S" or "T", of each process in a process
// group. It leaves out zombies, which stay in the group for as long as nobody reaps them.
func groupStates(group int) (states []string) {
	if errors.Is(syscall.Kill(-group, 0), syscall.ESRCH) {
		return nil
	}
	all, _ := procfs.AllProcs()
	for _, p := range all {
		if in, _ := syscall.Getpgid(p.PID); in != group {
			continue
		}
		if stat, err := p.Stat(); err == nil && (stat.State != "Z" || stat.NumThreads > 1) { // an error means that the process has just exited
			states = append(states, stat.State)
		}
	}
	return states
}

// Alive reports whether a process group still has a process.
func Alive(group int) bool { return len(groupStates(group)) > 0 }

// AwaitStopped waits until the kernel reports that every process of a group is stopped.
func AwaitStopped(group int) error {
	const within = 5 * time.Second
	for began := time.Now(); time.Since(began) < within; time.Sleep(time.Millisecond) {
		states := groupStates(group)
		if len(states) == 0 {
			return fmt.Errorf("check whether process %d is stopped: %w", group, os.ErrProcessDone)
		}
		// A shell that waits for a stopped child in vfork stays in state D. It cannot run
		// either, because its SIGSTOP is pending.
		running := func(state string) bool { return state == "R" || state == "S" }
		if slices.Contains(states, "T") && !slices.ContainsFunc(states, running) {
			return nil
		}
	}
	return fmt.Errorf("process %d is still running %v after SIGSTOP", group, within)
}
