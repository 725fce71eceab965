package run

import (
	"fmt"
	"slices"

	"pestle/faults"
	"pestle/history"
)

// This file keeps a run that has failed from waiting for what it cannot learn. The host reports the
// failure once the checker is certain of it, so none of this happens in a simulation.
//
// Once a cluster is known to be broken, each later operation would wait for a minute, only to
// report the same failure. The run therefore waits briefly, and blames nobody when that is not
// enough. Its faults and its drain are unchanged, because they can still show a loss.
//
// While the brokers are down, no fault starts. If they come back late, the run goes on. Otherwise it ends.

const (
	// brokenWithin replaces the timeouts of operations in a broken cluster.
	brokenWithin = 5 * second
	// lateWithin is how much longer a run waits for brokers that have missed their deadline. It tells a slow
	// return from none, and leaves time to collect the evidence within two minutes of that deadline.
	lateWithin = 90 * second
)

// delay is the time for which something has been overdue.
type delay struct {
	overdue bool
	since   int64 // on the clock of Machine.activeTime
}

// begin starts the delay, unless it has begun.
func (d *delay) begin(now int64) {
	if !d.overdue {
		*d = delay{overdue: true, since: now}
	}
}

// isHopeless reports whether a delay has lasted so long that the run stops waiting.
func (m *Machine) isHopeless(d delay) bool { return d.overdue && m.timedOut(d.since, lateWithin) }

// patience returns the timeout that is in force in place of the usual one.
func (m *Machine) patience(usual int64) int64 {
	if m.broken {
		return min(usual, brokenWithin)
	}
	return usual
}

// noteShortWait makes the verdict say that an operation did not get its usual time.
func (m *Machine) noteShortWait() {
	m.noteSkipped("the run had already failed, so it did not wait for slow operations")
}

// targetWithin returns how long the plan waits for a fault that finds no target. A cluster that
// has lost a member may never have a broker in that role again.
func (m *Machine) targetWithin() int64 {
	hasDeserted := func(p *process) bool { return p.voter && p.deserted }
	if m.quiet.realTime && slices.ContainsFunc(m.processes, hasDeserted) {
		return brokenWithin
	}
	return m.patience(pendingWithin)
}

// startWithin returns how long the run waits for a broker's restart, if the host never reports it as overdue.
func (m *Machine) startWithin() int64 {
	if !m.quiet.realTime || !m.WarmedUp() {
		return readyWithin
	}
	return max(readyWithin, m.plan.Phases.Recovery+2*m.boot+lateWithin)
}

// brokersAreDown handles the event Down. The host may not have read the latest acks yet. The standard
// faults have their own waits.
func (m *Machine) brokersAreDown() {
	isCurrent := m.now >= m.servedAt+m.plan.Phases.Recovery
	if isCurrent && !m.serviceState.demands.ChoosesFaults && m.phase != history.PhaseVerify {
		m.outage.begin(m.activeTime())
	}
}

// served records an ack or a delivery.
func (m *Machine) served(now int64) {
	m.servedAt = now
	m.endOutage(now)
}

// endOutage lets the run go on, if its brokers were down.
func (m *Machine) endOutage(now int64) {
	if m.outage.overdue {
		m.outage, m.deadline = delay{}, now // faults may start again
	}
}

// endIfDown ends a run whose brokers have stayed down. Their time starts anew while a fault may be the reason.
func (m *Machine) endIfDown() {
	if !m.outage.overdue {
		return
	}
	mayBeReason := func(a *action) bool { return a.on.Role != faults.Consumer || a.fault.Peer != "" }
	if m.now < m.waits.backoffUntil || slices.ContainsFunc(m.actions, mayBeReason) {
		m.outage.since = m.activeTime()
	}
	if !m.isHopeless(m.outage) {
		return
	}
	m.closeWindow()
	for _, p := range m.processes {
		if p.Role == faults.Broker && p.running && !p.ready && !p.retired {
			m.leaveOut(p, notReadyInTime)
		}
	}
	m.endWithoutMajority()
	if !m.Over() {
		m.endDown()
	}
}

// endDown ends the run in an outage.
func (m *Machine) endDown() {
	m.skipRemainingFaults()
	m.endEarly("because the brokers did not serve again")
}

// describeOutage returns what a run waits for in an outage.
func (m *Machine) describeOutage() string {
	left := max(0, m.outage.since+lateWithin-m.activeTime())
	return fmt.Sprintf("the brokers to come back, for up to %d s more", left/second)
}

// skipRemainingFaults records why the faults that have not started never will.
func (m *Machine) skipRemainingFaults() {
	if m.scheduler == nil || !m.quiet.realTime {
		return
	}
	for episode := range len(m.plan.Episodes) + 1 { // 0 stands for the faults outside the episodes
		m.scheduler.DropEpisode(episode, faults.ReasonNotRecovered)
	}
}
