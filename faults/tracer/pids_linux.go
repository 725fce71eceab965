package tracer

import (
	"os"
	"strconv"
	"strings"
	"syscall"
)

// This file gives a container's program the same process id at each start, as an engine does. A server
// such as PostgreSQL accepts its old lock file if the id in it is its own. It refuses to start if that
// id belongs to a thread of the launcher, and the number of those threads varies.

const (
	// programPID is above the ids of the launcher's threads.
	programPID = 128
	// firstChildPID is above the ids of the threads that the launcher's copy has until it becomes the program.
	firstChildPID = 192
)

// skipPIDsBelow uses up process ids, so that the next process gets the given one. It does nothing unless
// the PID namespace is new. A process that the engine starts meanwhile may take that id.
func skipPIDsBelow(next int) {
	for range next {
		if last := lastPID(); last == 0 || last >= next-1 {
			return
		}
		_, _ = syscall.ForkExec("/", nil, nil) // the child fails to execute a directory, and is reaped
	}
}

// lastPID returns the id that this PID namespace has given out last, or 0 if that is unknown.
func lastPID() int {
	text, err := os.ReadFile("/proc/sys/kernel/ns_last_pid")
	if err != nil { // the kernel is built without that file
		text, _ = os.ReadFile("/proc/loadavg")
	}
	fields := strings.TrimSpace(string(text))
	last, _ := strconv.Atoi(fields[strings.LastIndexByte(fields, ' ')+1:])
	return last
}
