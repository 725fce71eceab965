package run

import (
	"cmp"
	"fmt"
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/run/internal/brokers/messages"
)

// This file closes an episode: the run waits until every channel has delivered the acknowledged messages
// that are due. A message that is lost or stranded then has that episode as its only suspect, and no
// later restart can bring it back. The checker judges the wait from the history.

const (
	// delaysWithin is the longest delay whose end an episode waits for, if it settles delays.
	delaysWithin = 6 * second
	// settlingBacklog is the number of missing messages from which the producers wait for the consumers.
	settlingBacklog = 100
)

// settling is the state of that wait.
type settling struct {
	begun, failed bool
	isOwed        bool  // the host has reported the event Owed
	served        bool  // the wait for the brokers, which comes first, is over
	calm          int64 // episode.disturbedAt
	began         int64
	missing       int64 // the lowest number of missing messages so far
	since         int64 // when that number was reached, on the clock of Machine.activeTime
}

// closeEpisode reports whether the brokers serve again and the messages are settled, or the run has given that up.
func (m *Machine) closeEpisode() (over bool) {
	s := &m.episodes.current.settling
	if !s.served {
		m.releaseClients()
		s.served = m.awaitService()
	}
	if m.episodes.recovery.failed || m.broken || !m.settlesEpisode() {
		return s.served
	}
	onlyChannelsStall := m.episodes.recoversSlowly && len(m.unservedProducers()) == 0
	if !s.begun && (s.served || onlyChannelsStall) {
		m.beginSettling()
	}
	return s.served && m.awaitMessages()
}

func (m *Machine) settlesEpisode() bool {
	isLast := len(m.episodes.steps) == 1
	return (isLast || !m.episodes.current.Details.Chained) && len(m.plan.SettledChannels()) > 0
}

func (m *Machine) beginSettling() {
	e := &m.episodes.current
	e.settling.begun, e.settling.missing = true, never
	e.settling.calm, e.settling.began = cmp.Or(e.disturbedAt, e.began), m.now
	m.record(history.Settling{Episode: e.number, Returns: m.plan.ReturnWithin(e.Episode)}.Note())
}

// beginTakeOver tells the checker that the other consumers now owe the messages of a frozen one.
func (m *Machine) beginTakeOver(frozen *process) {
	e := &m.episodes.current
	m.record(history.Settling{Episode: e.number, Returns: m.plan.ReturnWithin(e.Episode), Frozen: frozen.Name}.Note())
}

// awaitMessages reports whether the wait for the messages is over.
func (m *Machine) awaitMessages() (over bool) {
	e := &m.episodes.current
	s := &e.settling
	if missing := m.countMissing(); missing < s.missing {
		m.paceProducers(missing)
		s.missing, s.since = missing, m.activeTime()
		m.madeProgress()
	}
	within := delaysWithin + m.plan.ReturnWithin(e.Episode) + 2*m.plan.Phases.Recovery + m.longestExtension()
	if s.isOwed {
		within += busyMachineWithin
	}
	if s.missing > 0 && !m.episodes.stranded && !m.timedOut(m.afterStalls(s.since), within) {
		return false
	}
	s.failed = s.missing > 0 || m.episodes.stranded
	m.releaseClients()
	return true
}

// describeSettling returns what a run waits for while it settles an episode, or "".
func (m *Machine) describeSettling() string {
	e := &m.episodes.current
	if !e.settling.served || !e.settling.begun {
		return ""
	}
	return fmt.Sprintf("the channels to deliver the messages of episode %d, of which %d are missing", e.number, e.settling.missing)
}

// countMissing returns the number of deliveries that the wait still needs.
func (m *Machine) countMissing() int64 {
	e := &m.episodes.current
	began := e.settling.began
	debt := messages.Debt{Acked: began, Calm: e.settling.calm, Delays: began, Leases: began}
	if e.SettlesDelays() {
		debt.Delays += delaysWithin
	}
	if m.plan.SettlesLeases(e.Episode) {
		debt.Leases = never
	}
	var consumed []string
	for _, channel := range m.plan.SettledChannels() {
		if len(m.consumersOf(channel)) > 0 {
			consumed = append(consumed, channel)
		}
	}
	return m.episodes.messages.Missing(debt, consumed...)
}

// paceProducers holds the producers while the consumers work off a backlog, which might otherwise keep growing.
func (m *Machine) paceProducers(missing int64) {
	areHeld := len(m.episodes.current.told) > 0
	switch {
	case missing >= settlingBacklog && !areHeld:
		m.tellForEpisode(m.clients(faults.Producer), Effect{Kind: Hold})
	case missing < settlingBacklog:
		m.releaseClients()
	}
}

// stopAfterLoss ends the episodes after one that has left messages missing. With real processes, the checker
// must agree, because it also knows why a message may be gone, such as a limit on its deliveries.
func (m *Machine) stopAfterLoss() {
	e := &m.episodes
	if m.quiet.realTime && !e.stranded && !e.current.settling.isOwed {
		e.messages.Excuse(e.current.settling.began)
		return
	}
	e.recovery.failed = true
	if slices.ContainsFunc(e.steps, func(s episodeStep) bool { return s.episode != e.current.number }) {
		m.noteSkipped(fmt.Sprintf("messages were missing after episode %d, so no further episode ran", e.current.number))
	}
}
