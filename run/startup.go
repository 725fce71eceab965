package run

import (
	"slices"

	"pestle/faults"
	"pestle/scenarios"
)

// This file starts and stops the programs of an application in order.

// startNextService starts the instances of the application's next program, if all earlier ones
// are ready. It reports whether all programs are ready.
func (m *Machine) startNextService() bool {
	if m.startsTogether() {
		return m.startUnblocked()
	}
	if !m.settled(faults.Application) {
		return false
	}
	next := slices.IndexFunc(m.processes, func(p *process) bool { return p.Role == faults.Application && p.incarnations == 0 && !p.Spare })
	if next < 0 {
		return true
	}
	m.madeProgress()
	for _, p := range m.processes[next:] {
		if p.Service == m.processes[next].Service && !p.Spare {
			m.start(p)
		}
	}
	return false
}

// startsTogether reports whether the host knows all dependencies between the application's programs.
// A scenario's own ready or prepare may rely on the order of its list.
func (m *Machine) startsTogether() bool {
	a := m.plan.Workload.Application
	reliesOnOrder := func(s scenarios.Service) bool { return s.Ready != nil || len(s.Prepare) > 0 }
	return m.application.startsAfter != nil && a != nil && !slices.ContainsFunc(a.Processes, reliesOnOrder)
}

// startUnblocked starts each instance that need not wait for another. It reports whether all are ready.
func (m *Machine) startUnblocked() bool {
	isRegular := func(p *process) bool { return p.Role == faults.Application && !p.Spare }
	allStarted := true
	for _, p := range m.processes {
		blocks := func(other *process) bool {
			comesFirst := other.Store || slices.Contains(m.application.startsAfter[p.Name], other.Name)
			return !p.Store && isRegular(other) && !other.ready && comesFirst
		}
		switch {
		case !isRegular(p) || p.incarnations > 0:
		case slices.ContainsFunc(m.processes, blocks):
			allStarted = false
		default:
			m.madeProgress()
			m.start(p)
		}
	}
	return allStarted && m.settled(faults.Application)
}

// declareWithin is the time that an application gets to create its topics; see target.Target.Adopted.
const declareWithin = 30 * second

// storesStage returns the stage that stops the stores, after the processes that use them.
func (m *Machine) storesStage() stage {
	return stage{
		enter: func() {
			for _, p := range m.processes {
				if !p.Store || p.Role == faults.Service { // the brokers may need such a service
					continue
				}
				if p.retired, p.restartAt = true, never; p.running {
					m.end(p, InOrder)
				}
			}
		},
		done: func() bool {
			return !slices.ContainsFunc(m.processes, func(p *process) bool { return p.Store && p.retired && p.running })
		},
	}
}
