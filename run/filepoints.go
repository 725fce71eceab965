package run

import (
	"slices"

	"pestle/faults"
	"pestle/history"
)

// This file starts the faults that wait for a file operation of a real broker.

// leadersEvery is the pause between status polls while such a fault has a target such as "leader". The
// leaders must be known beforehand, because a broker that is held may not answer.
const leadersEvery = 250 * millisecond

// FilePoints returns the file points that faults wait for now. The host reports each operation that
// matches one with the event Calling.
func (m *Machine) FilePoints() []string { return m.filePoints }

// watchFilePoints updates FilePoints, and the leaders that their faults need.
func (m *Machine) watchFilePoints() {
	m.filePoints = nil
	if !m.hasFilePoints || m.phase != history.PhaseChaos {
		return
	}
	points, needsLeaders := m.scheduler.FilePoints(m.planTime(m.now))
	m.filePoints = points
	if !needsLeaders {
		m.leaders = faults.Cluster{}
	} else if m.reached(m.nextPoll + leadersEvery) {
		m.pollStatus()
	}
}

// watchStart reports whether a process that is about to start must be traced.
func (m *Machine) watchStart(p *process) bool {
	if !m.hasFilePoints || p.Role != faults.Broker {
		return false
	}
	if m.scheduler == nil {
		return slices.ContainsFunc(m.planned, func(f faults.Fault) bool { return f.Group == "" && f.Episode == 0 && f.WatchesFilesOf(p.Name) })
	}
	watched := m.scheduler.Starting(m.planTime(m.now), p.Name)
	return watched || slices.ContainsFunc(m.actions, func(a *action) bool { return a.on == p && a.fault.FailsCall() })
}

// handleCall injects the faults that start at a file operation.
func (m *Machine) handleCall(broker, call string) {
	if m.phase != history.PhaseChaos {
		return
	}
	m.leaders.Brokers = m.members()
	m.scheduler.Lead(m.leaders)
	m.reportAvailability()
	m.Point(m.now, broker, call)
	for _, f := range m.scheduler.DueAtCall(m.obstacleAtCall) {
		m.inject(f)
	}
}

// obstacleAtCall returns why the run keeps a fault from starting at once, or "".
func (m *Machine) obstacleAtCall(f faults.Fault) faults.Reason {
	switch p := m.process(f.Target); {
	case m.forbidsFaults() && f.Episode == 0: // the wait for an episode's recovery may have opened a quiet window
		return faults.ReasonNoTimeLeft
	case !p.running || p.asked || p.retired:
		return faults.ReasonTargetAbsent
	}
	return ""
}
