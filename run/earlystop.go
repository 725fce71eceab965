package run

import (
	"slices"

	"pestle/faults"
)

// This file keeps a stop from reaching a container too early. The kernel discards a signal to the
// first process of a container until that process has installed a handler. The process would then
// seem to hang in its shutdown.

const (
	// handlerWithin is the time after its start from which a process is taken to have a handler. A broker
	// may stay unready for longer, because its peers are down.
	handlerWithin = 10 * second
	// withheldWithin is how long a stop waits for a process that keeps exiting during its start.
	withheldWithin = 2 * handlerWithin
)

// mayMissStop reports whether p might not receive a stop yet. The services of a user are not
// protected: one that does not stop is killed, which is no violation.
func (m *Machine) mayMissStop(p *process) bool {
	usersOwn := p.isUsers()
	starting := p.running && !p.ready
	return m.waits.slowStarts && starting && !usersOwn && !m.timedOut(p.startedAt, handlerWithin)
}

// repeatsStop asks p to stop once more if its container was not ready at the first request, and has since become
// ready or used up its time. An entry script may have had no handler even after handlerWithin. It reports whether it did.
func (m *Machine) repeatsStop(p *process) bool {
	if !p.stopMayBeLost || !p.ready && !m.timedOut(p.since, stopWithin) {
		return false
	}
	p.stopMayBeLost = false
	m.end(p, InOrder)
	return true
}

// withholdsStop reports whether any stop is waiting for its target.
func (m *Machine) withholdsStop() bool {
	return slices.ContainsFunc(m.actions, func(a *action) bool { return a.withheld })
}

// releaseStop injects the stop that is withheld from p, if there is one and its wait is over.
func (m *Machine) releaseStop(p *process) {
	i := slices.IndexFunc(m.actions, func(a *action) bool { return a.on == p && a.withheld })
	if i < 0 {
		return
	}
	switch a := m.actions[i]; {
	case p.retired:
		m.drop(a, faults.ReasonTargetAbsent)
	case p.running && !p.asked && !m.mayMissStop(p):
		a.withheld = false
		a.since = m.activeTime()
		m.impose(a)
	case m.timedOut(a.since, withheldWithin):
		m.drop(a, faults.ReasonTargetStarting)
	}
}
