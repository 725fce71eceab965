package process

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/prometheus/procfs"
)

// This file finds a wrapper, such as sh -c, that would keep a graceful stop from a service in a container.

// SwallowedStop reports whether an instance has died of a graceful stop that a wrapper did not pass on.
func (h *Host) SwallowedStop(process string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	c := h.children[process]
	return c != nil && c.swallowed
}

// hasDeafWrapper reports whether a process, or one below it, has children and no handler for a signal.
// Without /proc, it reports false.
func hasDeafWrapper(root int, sig syscall.Signal) bool {
	children := map[int][]int{}
	all, _ := procfs.AllProcs()
	for _, p := range all {
		if stat, err := p.Stat(); err == nil {
			children[stat.PPID] = append(children[stat.PPID], p.PID)
		}
	}
	var search func(pid int) bool
	search = func(pid int) bool {
		return len(children[pid]) > 0 && (lacksHandler(pid, sig) || slices.ContainsFunc(children[pid], search))
	}
	return search(root)
}

// lacksHandler reports whether a process neither catches a signal nor waits for signals, as an init
// process such as tini does.
func lacksHandler(pid int, sig syscall.Signal) bool {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // empty if the process has just exited
	sleepsIn, _ := os.ReadFile(fmt.Sprintf("/proc/%d/wchan", pid))
	_, mask, _ := strings.Cut(string(status), "SigCgt:")
	var caught uint64
	_, err := fmt.Sscanf(mask, "%x", &caught)
	return err == nil && caught&(1<<(sig-1)) == 0 && !strings.Contains(string(sleepsIn), "sigtimedwait")
}
