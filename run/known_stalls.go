package run

import (
	"slices"

	"pestle/faults"
)

// This file makes the run's waits outlast the known stalls of its plan. The brokers get over those by
// themselves, and a restart could hide another defect.

// prolongStalls records the end of a fault that took effect.
func (m *Machine) prolongStalls(a *action) {
	for _, stall := range m.plan.Stalls {
		triggers := func(f faults.Fault) bool { return f.Episode == a.fault.Episode && stall.IsTriggeredBy(f) }
		if slices.ContainsFunc(m.planned, triggers) {
			m.episodes.stalledUntil = max(m.episodes.stalledUntil, m.activeTime()+stall.Lasts)
		}
	}
}

// afterStalls returns the time from which a wait counts that began at the given one. Both are on the clock
// of Machine.activeTime.
func (m *Machine) afterStalls(since int64) int64 { return max(since, m.episodes.stalledUntil) }

// blowStallsAcks reports whether a blow of the episode in progress may keep the brokers from acknowledging.
func (m *Machine) blowStallsAcks() bool {
	return slices.ContainsFunc(m.plan.Stalls, func(stall faults.Stall) bool {
		triggers := func(a *action) bool { return stall.IsTriggeredBy(a.fault) }
		return slices.Contains(stall.Delays, faults.DelaysAcks) && slices.ContainsFunc(m.episodes.current.blows, triggers)
	})
}
