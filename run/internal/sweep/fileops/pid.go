package fileops

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"syscall"

	"pestle/internal/processgroup"
)

// BrokerPid returns the process in which a Traced command runs its broker, or 0 if it does not yet.
func BrokerPid(launcher int) int {
	if runsBroker(launcher) { // it could not trace
		return launcher
	}
	var oldest processgroup.Process // the launcher also adopts orphans
	for _, p := range processgroup.List() {
		leadsGroup := p.PPID == launcher && p.PGRP == p.PID
		if leadsGroup && (oldest.PID == 0 || p.Starttime < oldest.Starttime) {
			oldest = p
		}
	}
	if !runsBroker(oldest.PID) {
		return 0
	}
	return oldest.PID
}

// runsBroker reports whether a process runs something other than the launcher.
func runsBroker(pid int) bool {
	line, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)) // empty during an exec and after the exit
	return len(line) > 0 && !bytes.Contains(line, []byte("\x00workload\x00trace\x00"))
}

// Abandoned reports whether the process that was to make the call is gone.
func (c Call) Abandoned() bool { return errors.Is(syscall.Kill(c.event.PID, 0), syscall.ESRCH) }
