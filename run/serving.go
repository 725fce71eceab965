package run

import (
	"fmt"
	"strings"

	"pestle/faults"
)

// This file waits until the brokers serve again, before and after each episode. A wait that is not
// over at once becomes a quiet window, in which the checker holds the brokers to the recovery bound.

// busyMachineWithin is the time that real processes get beyond all bounds. The checker extends a
// deadline while a broker waits for a CPU, and the run should outlast that deadline.
const busyMachineWithin = 45 * second

// recovery is the state of the wait for the brokers.
type recovery struct {
	waiting bool
	ready   bool  // every process has been ready during this wait
	since   int64 // when the wait began, or first found every process ready, on the clock of Machine.activeTime
	took    int64 // the time from the end of the last fault until the latest wait ended
	failed  bool  // a wait has ended in vain, so the remaining episodes are skipped
}

// awaitService reports whether the wait for the brokers is over. If they never served, it sets
// recovery.failed.
func (m *Machine) awaitService() (over bool) {
	e, r := &m.episodes, &m.episodes.recovery
	calmSince := m.quiet.faultFreeSince
	if calmSince == never || len(m.actions) > 0 || m.operation != nil || m.admin.auditing || m.now < m.waits.backoffUntil {
		r.waiting, e.recoversSlowly = false, false
		return false
	}
	allReady := m.allAreReady()
	if !r.waiting || allReady && !r.ready {
		r.waiting, r.ready, r.since = true, allReady, m.activeTime()
	}
	serves := allReady && m.unserved() == ""
	hopeless := m.abandoned || m.broken || e.stranded || m.timedOut(m.afterStalls(r.since), m.serviceWithin(allReady))
	if !serves && !hopeless {
		// A second blow may be about to meet a broker that has just become ready, and would cut the window short.
		e.recoversSlowly = e.recoversSlowly || allReady && m.timedOut(r.since, faults.Settle)
		return false
	}
	if !serves || m.abandoned {
		m.skipEpisodes()
	}
	r.waiting, r.took, e.recoversSlowly = false, m.now-calmSince, false
	return true
}

func (m *Machine) allAreReady() bool {
	return m.settled(faults.Broker) && m.settled(faults.Consumer) && m.settled(faults.Producer)
}

// serves reports whether no fault is active, and every client has been served since the last one.
func (m *Machine) serves() bool {
	return len(m.actions) == 0 && m.quiet.faultFreeSince != never && m.allAreReady() && m.unserved() == ""
}

// serviceWithin returns how long the run waits for the brokers to serve.
func (m *Machine) serviceWithin(allReady bool) int64 {
	within := 3*m.plan.Phases.Recovery + 2*m.longestExtension()
	if m.quiet.realTime {
		within += busyMachineWithin
	}
	if !allReady { // the supervisor gives up a process that does not start
		within += m.startWithin()
	}
	return within
}

// unservedProducers lists the producers without an ack since the last fault ended.
func (m *Machine) unservedProducers() (list []string) {
	ledger, since := m.episodes.messages, m.quiet.faultFreeSince
	for _, p := range m.plan.Workload.Producers {
		mayBeIdle := p.Only != nil || p.OnRequest
		if !ledger.IsServed(p.Name, since) && (!mayBeIdle || ledger.IsSending(p.Name)) {
			list = append(list, p.Name)
		}
	}
	return list
}

// unserved names those producers, and the channels without a delivery since then.
func (m *Machine) unserved() string {
	ledger, since := m.episodes.messages, m.quiet.faultFreeSince
	list := m.unservedProducers()
	for _, channel := range channelsOf(m.plan.Workload) {
		consumers := m.consumersOf(channel)
		isRead := m.operator.paused == nil && len(consumers) > 0 && consumers[0].incarnations > 0
		if isRead && !ledger.Delivers(channel, since) {
			list = append(list, "channel "+channel)
		}
	}
	return strings.Join(list, " and ")
}

// skipEpisodes gives up the remaining episodes. Another restart could hide why the brokers do not serve.
func (m *Machine) skipEpisodes() {
	m.episodes.recovery.failed = true
	next := m.episodes.steps[0].episode
	when := fmt.Sprint("before episode ", next)
	if m.episodes.current.number != 0 {
		when = fmt.Sprint("after episode ", next)
	}
	m.noteSkipped("the brokers did not serve again " + when + ", so no further episode ran")
}
