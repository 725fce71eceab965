package reports

import (
	"fmt"
	"slices"
	"time"

	"pestle/internal/format"
	"pestle/reports/page"
)

// VM identifies the inputs and the history of a run in the vm world. The hashes are SHA-256, in
// hex.
type VM struct {
	QEMU        string `json:"qemu"`         // version of QEMU
	QEMUHash    string `json:"qemu_hash"`    // SHA-256 of QEMU
	Kernel      string `json:"kernel"`       // version of the kernel
	KernelHash  string `json:"kernel_hash"`  // SHA-256 of the kernel
	ImageHash   string `json:"image_hash"`   // SHA-256 of vm.json, which lists every input
	HistoryHash string `json:"history_hash"` // SHA-256 of the history files, concatenated in the order of their names

	GuestTime int64 `json:"guest_time"` // how long the machine ran by its own clock, in ns
	CPUTime   int64 `json:"cpu_time"`   // CPU time that the emulator used, in ns

	Origin int64 `json:"-"` // time of the run's first event, as in VerdictFile
}

// inspectCommand returns the command that lists the brokers' files just before the first
// fault in a violation's timeline, or else before the violation. A loss is often proven only at
// the end of the run.
func (m *VM) inspectCommand(dir string, violated int64, timeline []TimelineEvent) string {
	since := violated - m.Origin
	if i := slices.IndexFunc(timeline, func(e TimelineEvent) bool { return e.Code == StepFaultBegan }); i >= 0 {
		since = timeline[i].T
	}
	at := time.Duration(max(since, 0)).Truncate(time.Millisecond)
	return fmt.Sprintf("%s --at %.3fs --exec %s", page.ReplayCommand(dir), at.Seconds(), format.Quoted("ls -lR data"))
}

// facts returns the report's rows about the machine. m may be nil.
func (m *VM) facts() []fact {
	if m == nil {
		return nil
	}
	return []fact{
		{"guest", fmt.Sprintf("Linux %s in QEMU %s; %s of guest time took %s of CPU time", m.Kernel, m.QEMU, format.Span(m.GuestTime), format.Span(m.CPUTime))},
		{"image hash", m.ImageHash},
		{"history hash", m.HistoryHash},
	}
}
