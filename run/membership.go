package run

import (
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/runnote"
)

// This file tracks the cluster's membership. It keeps faults and operator procedures from
// taking out more brokers than a cluster of the current size can tolerate.

// name returns the process's name, or "" if p is nil.
func (p *process) name() string {
	if p == nil {
		return ""
	}
	return p.Name
}

// lost reports whether a broker may have lost its data or will not come back.
func (p *process) lost() bool { return p.diskDamaged || !p.member }

// countVoters returns the number of voters that are not being removed.
func (m *Machine) countVoters() (n int) {
	for _, p := range m.processes {
		if p.voter && !p.leaving {
			n++
		}
	}
	return n
}

// countLost returns the number of voters, other than the given one, whose data is lost or
// at risk. That includes voters that will not come back.
func (m *Machine) countLost(except *process) (n int) {
	for _, p := range m.processes {
		if p != except && m.dataAtRisk(p) {
			n++
		}
	}
	return n
}

// dataAtRisk reports whether p is a voter whose data is lost or at risk.
func (m *Machine) dataAtRisk(p *process) bool {
	losing := slices.ContainsFunc(m.actions, func(a *action) bool { return a.on == p && a.spec.Loses() })
	return p.voter && (losing || p.lost() && !p.leaving || p.diskDamaged)
}

// mayLoseData reports whether the cluster, at its current size, can afford to lose p's
// data. For a cluster of fixed size, plan generation has already checked that.
func (m *Machine) mayLoseData(p *process) bool {
	return !m.resizes || p.voter && !p.leaving && m.countLost(p) < faults.Expendable(m.countVoters())
}

// mayRemove returns why p must not be removed from the cluster, or "" if it may. The second
// argument says whether a new broker will replace p.
func (m *Machine) mayRemove(p *process, then string) faults.Reason {
	remaining := m.countVoters() - 1
	switch {
	case !p.voter || p.retired:
		return faults.ReasonTargetAbsent
	case remaining == 0 && then != faults.ThenReplace:
		return faults.ReasonClusterSize
	case m.countLost(p) > max(0, faults.Expendable(remaining)):
		return faults.ReasonTooManyAway
	}
	return ""
}

// mayStop reports whether an operator would stop p now: p is healthy, and the cluster can
// spare it.
func (m *Machine) mayStop(p *process) bool {
	away := 0
	for _, other := range m.processes {
		faulted := slices.ContainsFunc(m.actions, func(a *action) bool { return a.on == other && a.spec.TakesAway })
		if other.voter && (faulted || !other.ready || other.lost()) {
			away++
		}
	}
	return p.ready && !m.underFault(p) && away < max(1, faults.Expendable(m.countVoters()))
}

// mixesPrograms reports whether the voters run different binaries, as during an upgrade.
func (m *Machine) mixesPrograms() bool {
	first := slices.IndexFunc(m.processes, func(p *process) bool { return p.voter })
	return slices.ContainsFunc(m.processes, func(p *process) bool { return p.voter && p.program != m.processes[first].program })
}

// endsPermanently reports whether p is being killed for good, to be replaced by a new
// broker.
func (m *Machine) endsPermanently(p *process) bool {
	a := m.terminatingFault(p)
	return a != nil && a.fault.Kind == faults.Replace
}

// nextSpare returns a spare broker that has not been started. The plan has one for every
// broker that its faults can add.
func (m *Machine) nextSpare() *process {
	p := m.processes[slices.IndexFunc(m.processes, func(p *process) bool { return p.Spare && p.incarnations == 0 })]
	p.program = m.spareProgram
	return p
}

// noteChanging records that p is about to join or leave the cluster.
func (m *Machine) noteChanging(p *process) { m.noteChanged(history.NoteChanging, p) }

// noteChanged writes a change of p's membership to the history, with the number of voters.
func (m *Machine) noteChanged(what string, p *process) {
	m.record(runnote.Line[history.Event](runnote.Membership{What: what, Broker: p.Name, Voters: max(1, m.countVoters())}))
}
