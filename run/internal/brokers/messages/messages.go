// Package messages follows the workload's messages through a run, so that the steps of an episode can
// wait for them to be in a state. It decides when a fault starts, and never judges the target.
//
//	l := messages.New([]string{"ordered", "held"}, lease)
//	l.Observe(&event) // for each line of the history
//	if l.Waiting("held", began) >= 5 {
//		strike()
//	}
//
// The lines of one process arrive in order, but a delivery may arrive before its send.
//
//det:ring0
package messages

import (
	"slices"

	"pestle/history"
)

// Ledger holds the messages that some channel has not finished. A nil Ledger ignores events.
type Ledger struct {
	channels []string
	lease    int64
	byID     map[string]*message
	open     []*message // in order of their first event; those that are done leave it lazily

	sends, acks  int64
	bytes        int64            // the sizes of all sends
	servedAt     map[string]int64 // by producer, when it began the latest send that was acknowledged
	deliveredAt  map[string]int64 // by channel, the time of its latest delivery
	assignedAt   map[string]int64 // by consumer, when it was last assigned a partition
	joinedAt     map[string]int64 // by consumer, the latest of those times that a delivery has followed
	excusedUntil int64            // see Excuse
	publishes    []publish        // those that have ended since the last call of ForgetPublishes
}

// message is the state of one message. Its times are 0 until the event has happened.
type message struct {
	producer    string
	firstSentAt int64
	lastSentAt  int64
	ackedAt     int64
	dueAt       int64 // end of its deferral
	givenUp     bool
	done        bool
	copies      []delivery // by channel
}

// delivery is the state of a message on one channel.
type delivery struct {
	deliveredAt int64 // time of the latest delivery, or 0
	finished    bool
	holder      string // the consumer that has not answered the latest delivery, or ""
	dueAt       int64  // end of the delay of a requeue
	expiresAt   int64  // end of the lease of a delivery that its consumer ignores on purpose
}

// publish is the time from the first send of a message until its producer is done with it.
type publish struct{ from, to int64 }

// New returns the ledger of a workload with these channels, and with a lease in ns.
func New(channels []string, lease int64) *Ledger {
	return &Ledger{
		channels: channels, lease: lease, byID: map[string]*message{}, servedAt: map[string]int64{}, deliveredAt: map[string]int64{},
		assignedAt: map[string]int64{}, joinedAt: map[string]int64{},
	}
}

// Observe records a line of the history.
func (l *Ledger) Observe(e *history.Event) {
	if l == nil {
		return
	}
	switch e.Ev {
	case history.Attempt:
		l.sent(e)
	case history.Ack:
		l.acked(e)
	case history.Fail, history.Unknown:
		l.sends++
	case history.Consume, history.Finish, history.Requeue:
		l.observeDelivery(e)
	case history.Note:
		l.observeNote(e)
	}
}

func (l *Ledger) sent(e *history.Event) {
	m := l.message(e.ID)
	if m.firstSentAt == 0 && e.Try <= 1 { // a retry may cross the ack of a message that is done
		m.producer, m.firstSentAt = e.Src, e.T
	}
	m.lastSentAt = e.T
	l.bytes += int64(e.Size)
	if e.Defer > 0 {
		m.dueAt = e.T + e.Defer
	}
}

func (l *Ledger) acked(e *history.Event) {
	l.sends++
	l.acks++
	m := l.byID[e.ID]
	if m == nil || m.ackedAt != 0 || m.firstSentAt == 0 { // without a send, it is a copy of a message that is done
		return
	}
	l.endPublish(m, e.T)
	m.ackedAt = e.T
	l.servedAt[e.Src] = max(l.servedAt[e.Src], m.lastSentAt)
	l.closeIfDone(e.ID, m)
}

func (l *Ledger) observeDelivery(e *history.Event) {
	channel := slices.Index(l.channels, e.Channel)
	if channel < 0 || e.Ev != history.Consume && l.byID[e.ID] == nil {
		return
	}
	m := l.message(e.ID)
	d := &m.copies[channel]
	switch e.Ev {
	case history.Consume:
		d.deliveredAt, d.holder = e.T, e.Src
		d.dueAt, d.expiresAt = 0, 0
		l.joinedAt[e.Src] = l.assignedAt[e.Src]
		l.deliveredAt[e.Channel] = max(l.deliveredAt[e.Channel], e.T)
	case history.Requeue:
		d.holder, d.dueAt = "", e.T+e.Defer
	default:
		d.holder, d.finished = "", true
		l.closeIfDone(e.ID, m)
	}
}

func (l *Ledger) observeNote(e *history.Event) {
	switch e.What {
	case history.NoteGaveUp:
		if m := l.byID[e.ID]; m != nil {
			l.endPublish(m, e.T)
			m.givenUp = true
		}
	case history.NoteForgot:
		if m, channel := l.byID[e.ID], slices.Index(l.channels, e.Channel); m != nil && channel >= 0 {
			m.copies[channel].expiresAt = e.T + l.lease
		}
	case history.NoteAssigned:
		l.assignedAt[e.Src] = e.T
	case history.NoteStarted:
		l.forgetEarlierLife(e.Src)
	}
}

// forgetEarlierLife handles a client that has started again, and so has no sends or deliveries.
func (l *Ledger) forgetEarlierLife(client string) {
	for _, m := range l.unfinished() {
		m.givenUp = m.givenUp || m.producer == client
		for i := range m.copies {
			if d := &m.copies[i]; d.holder == client {
				d.holder = ""
			}
		}
	}
}

func (l *Ledger) message(id string) *message {
	m := l.byID[id]
	if m == nil {
		m = &message{copies: make([]delivery, len(l.channels))}
		l.byID[id] = m
		if len(l.open) > 2*len(l.byID) {
			l.unfinished()
		}
		l.open = append(l.open, m)
	}
	return m
}

func (l *Ledger) endPublish(m *message, at int64) {
	if m.isPublishing() {
		l.publishes = append(l.publishes, publish{m.firstSentAt, at})
	}
}

// closeIfDone forgets a message that is finished everywhere. One without a send is a late repeat, or
// its send is still to be read.
func (l *Ledger) closeIfDone(id string, m *message) {
	if m.ackedAt != 0 && !m.isOwed() {
		m.done = true
		delete(l.byID, id)
	}
}

func (l *Ledger) unfinished() []*message {
	l.open = slices.DeleteFunc(l.open, func(m *message) bool { return m.done })
	return l.open
}

func (m *message) isPublishing() bool { return m.firstSentAt != 0 && m.ackedAt == 0 && !m.givenUp }

// isOwed reports whether the message is acknowledged, and some channel has not finished it.
func (m *message) isOwed() bool {
	return m.ackedAt != 0 && slices.ContainsFunc(m.copies, func(d delivery) bool { return !d.finished })
}
