package run

import (
	"slices"

	"pestle/faults"
	"pestle/history"
)

// This file keeps the consumers of one channel away during the later episodes. Its backlog meets all
// their restarts, while the other channels are settled after each.

// The consumers return early once this many messages or bytes wait for them.
const (
	mostKeptMessages = 20_000
	mostKeptBytes    = 64 << 20
)

// keptBacklog is the state of that channel.
type keptBacklog struct {
	channel string     // "" if the plan has none, or once its consumers have returned
	away    []*process // its consumers, from when they are asked to stop

	acksBefore, bytesBefore int64 // the ledger's counts at that time
}

// beginKeeping stops the consumers of the kept channel before the first episode that allows it. It reports
// whether it did.
func (m *Machine) beginKeeping() bool {
	k, ledger := &m.episodes.kept, m.episodes.messages
	if k.channel == "" || k.away != nil || !m.mayKeepBacklog() {
		return false
	}
	k.away = m.consumersOf(k.channel)
	k.acksBefore, k.bytesBefore = ledger.Acks(), ledger.Bytes()
	m.record(history.Event{Ev: history.Note, What: history.NoteUnread, Topic: m.plan.Workload.Topic, Channel: k.channel})
	for _, p := range k.away {
		p.retired = true
		m.end(p, InOrder)
	}
	return true
}

// mayKeepBacklog reports whether the next episode has a blow on a broker, and none of the remaining ones
// needs an empty queue.
func (m *Machine) mayKeepBacklog() bool {
	steps := m.episodes.steps
	next := m.plan.Episodes[steps[0].episode-1]
	needsEmptyQueue := func(s episodeStep) bool { return m.plan.Episodes[s.episode-1].Queue == faults.Empty }
	hitsBroker := next.Blow != faults.None || next.Repairs()
	return hitsBroker && !next.StrikesConsumer() && !slices.ContainsFunc(steps, needsEmptyQueue)
}

func (k *keptBacklog) isLeaving() bool {
	return slices.ContainsFunc(k.away, func(p *process) bool { return p.running })
}

// endKeeping starts those consumers again when it is time.
func (m *Machine) endKeeping() {
	k := &m.episodes.kept
	if k.away == nil || k.isLeaving() || !m.mustReadKept() {
		return
	}
	for _, p := range k.away {
		p.retired = false
		m.start(p)
	}
	*k = keptBacklog{}
}

// mustReadKept reports whether no fault of an episode is left, or the backlog has reached its bound. A flood
// counts as that.
func (m *Machine) mustReadKept() bool {
	e, k := &m.episodes, &m.episodes.kept
	isFull := e.messages.Acks()-k.acksBefore >= mostKeptMessages || e.messages.Bytes()-k.bytesBefore >= mostKeptBytes
	hasFaultsLeft := slices.ContainsFunc(e.steps, func(s episodeStep) bool { return len(s.faults) > 0 && s.faults[0].OnBroker() })
	isOver := !hasFaultsLeft && len(m.actions) == 0 || e.recovery.failed
	hasMetFlood := e.current.floods && m.hasStruck() && len(m.actions) == 0
	return isOver || hasMetFlood || isFull && e.current.number == 0
}
