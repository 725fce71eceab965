//go:build amd64 || arm64

package timekeeper

import (
	"fmt"
	"os"
	"strconv"
	"strings"
)

// threadStatus is what /proc/TID/status says. It is empty if the thread has been killed.
type threadStatus string

func (th *thread) readProcFile(name string) string {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/%s", th.process.pid, th.tid, name))
	return string(text)
}

func (th *thread) readStatus() threadStatus { return threadStatus(th.readProcFile("status")) }

// procField returns the value in the line "name: value" of a file in /proc, which is not its first line.
func procField(text, name string) string {
	_, rest, _ := strings.Cut(text, "\n"+name+":")
	value, _, _ := strings.Cut(rest, "\n")
	return strings.TrimSpace(value)
}

func procNumber(text, name string, base int) uint64 {
	value, _ := strconv.ParseUint(procField(text, name), base, 64) // 0 if it is missing
	return value
}

// isInterruptible reports whether the thread sleeps in a way that a signal would end.
func (s threadStatus) isInterruptible() bool {
	return strings.HasPrefix(procField(string(s), "State"), "S")
}

// isStopped reports whether the thread waits for its tracer.
func (s threadStatus) isStopped() bool { return strings.HasPrefix(procField(string(s), "State"), "t") }

// blocks returns how often the thread has blocked or stopped. Preemption does not count.
func (s threadStatus) blocks() uint64 { return procNumber(string(s), "voluntary_ctxt_switches", 10) }

// descriptorSlots returns the size of the thread's table of descriptors.
func (s threadStatus) descriptorSlots() int { return int(procNumber(string(s), "FDSize", 10)) }

// hasSignal reports whether a set, such as SigIgn, has a signal.
func (s threadStatus) hasSignal(set string, signal int32) bool {
	return procNumber(string(s), set, 16)>>uint(signal-1)&1 == 1
}
