package run

import (
	"slices"

	"pestle/faults"
)

// This file gives a broker one start on the healed disk, if it was starting while its writes or
// syncs failed. The checker judges that start, and not the earlier ones.

// diskFails reports whether an active fault makes the disk operations of p fail.
func (m *Machine) diskFails(p *process) bool {
	return slices.ContainsFunc(m.actions, func(a *action) bool {
		return a.on == p && a.spec.Class == faults.OfDisk && !a.spec.DelaysDisk
	})
}

// awaitsHealedStart reports whether p is starting, and has met a failing disk in this start.
func (p *process) awaitsHealedStart() bool {
	return p.running && !p.ready && !p.asked && !p.retired && p.metFailingDisk
}

// restartOnHealedDisk kills p once it has had the recovery bound to get over the errors by itself.
// The supervisor then starts it again.
func (m *Machine) restartOnHealedDisk(p *process) {
	within := min(m.plan.Phases.Recovery+2*m.boot, readyWithin)
	if m.plan.Phases.Recovery == 0 {
		within = readyWithin
	}
	if m.timedOut(p.since, within) && !m.diskFails(p) {
		m.end(p, Killed)
	}
}
