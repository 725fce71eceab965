package run

import "pestle/faults"

// This file keeps a stop from reaching a container too early. The kernel discards a signal to the
// first process of a container until that process has installed a handler. The process would then
// seem to hang in its shutdown.

// handlerWithin is how long a stop waits for its target to become ready. A broker may stay unready
// for as long as its peers are down, and has a handler by then.
const handlerWithin = 10 * second

// mayMissStop reports whether f is a stop that p might not receive yet. The services of a user
// are not protected: one that does not stop is killed, which is no violation.
func (m *Machine) mayMissStop(f faults.Fault, p *process) bool {
	usersOwn := p.Role == faults.Application || p.Role == faults.Service
	return f.Kind == faults.Stop && m.waits.slowStarts && !p.ready && !usersOwn
}

// releaseStop injects the stop that is withheld from p, if there is one and its wait is over.
func (m *Machine) releaseStop(p *process) {
	a := m.terminatingFault(p)
	if a == nil || !a.withheld {
		return
	}
	switch {
	case !p.running:
		m.giveUp(a, faults.ReasonTargetAbsent)
	case p.asked: // the end of the run is stopping it
	case p.ready || m.timedOut(a.since, handlerWithin):
		a.withheld = false
		a.since = m.activeTime()
		m.impose(a)
	}
}
