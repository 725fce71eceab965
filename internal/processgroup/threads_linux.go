package processgroup

import (
	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// stopThreads sends SIGSTOP to each running thread of a traced process, and reports whether there
// was one. While the tracer is stopped too, a signal to the process stops only one thread.
func stopThreads(pid int) (found bool) {
	threads, _ := procfs.AllThreads(pid) // fails if the process has just exited
	for _, thread := range threads {
		if stat, err := thread.Stat(); err == nil && (stat.State == "R" || stat.State == "S") {
			found = unix.Tgkill(pid, thread.PID, unix.SIGSTOP) == nil || found
		}
	}
	return found
}
