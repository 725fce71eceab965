package suspects

import (
	"cmp"
	"slices"
	"strings"

	"pestle/history"
	"pestle/internal/sidetopic"
)

// messages follows every message, to bound when one was lost.
type messages struct {
	byID     map[string]*message
	inOrder  []*message // by their first send
	progress map[lane][]mark
	names    map[string]string // one copy of each name of a process, channel or partition
}

type message struct {
	producer, partition string
	sentAt              int64 // the first send
	ackedAt             int64 // the latest ack; 0 if there was none
	storedAt            int64 // the latest ack that did not call the message a duplicate
	delay               int64
	resent              bool
	deliveries          []delivery // the latest one on each channel
}

type delivery struct {
	channel, consumer string
	at                int64
	dueAt             int64 // when it is due again after a requeue; 0 if it was not requeued
	finished, ignored bool
}

// lane is a sequence in which a channel works through messages: those of one producer in one
// partition, or those that one consumer has left unanswered.
type lane struct{ channel, client, partition string }

// mark says that at some time, a lane delivered a message that had joined it at another.
type mark struct{ joined, at int64 }

func (all *messages) observe(e *history.Event) {
	m := all.byID[e.ID]
	switch {
	case m == nil && (e.Ev == history.Attempt || e.What == sidetopic.NoteSent):
		all.add(e)
	case m == nil && e.Ev == history.Ack: // an imported history may lack the send
		all.add(e)
		all.observe(e)
	case m == nil:
	case e.Ev == history.Attempt:
		m.resent = true
	case e.Ev == history.Ack, e.What == sidetopic.NoteAcked:
		m.ackedAt, m.partition = e.T, all.name(partitionIn(e.Pos))
		if e.What != history.AckDuplicate {
			m.storedAt = e.T
		}
	case e.Ev == history.Consume:
		all.deliver(m, e)
	default:
		if d := m.on(e.Channel); d != nil {
			d.answer(e)
		}
	}
}

func (all *messages) add(e *history.Event) {
	if all.byID == nil {
		all.byID, all.progress, all.names = map[string]*message{}, map[lane][]mark{}, map[string]string{}
	}
	m := &message{producer: all.name(e.Src), sentAt: e.T, delay: e.Defer}
	all.byID[strings.Clone(e.ID)] = m
	all.inOrder = append(all.inOrder, m)
}

// name returns a copy that does not keep the event's line in memory.
func (all *messages) name(text string) string {
	name, known := all.names[text]
	if !known {
		name = strings.Clone(text)
		all.names[name] = name
	}
	return name
}

func (all *messages) deliver(m *message, e *history.Event) {
	next := delivery{channel: all.name(e.Channel), consumer: all.name(e.Src), at: e.T}
	all.advance(lane{next.channel, m.producer, all.name(partitionIn(e.Pos))}, mark{m.sentAt, e.T})
	last := m.on(e.Channel)
	if last == nil {
		m.deliveries = append(m.deliveries, next)
		return
	}
	mayBeCopy := m.resent || e.Attempts <= 1 && e.T-last.at < inTransit // a send that was repeated can be stored twice
	if last.dueAt == 0 && !last.finished && !mayBeCopy {
		all.advance(lane{channel: last.channel, client: last.consumer}, mark{last.at, e.T})
	}
	*last = next
}

// advance keeps a mark if no message that joined the lane later has been delivered.
func (all *messages) advance(l lane, next mark) {
	if marks := all.progress[l]; len(marks) == 0 || marks[len(marks)-1].joined < next.joined {
		all.progress[l] = append(marks, next)
	}
}

func (d *delivery) answer(e *history.Event) {
	switch {
	case e.Ev == history.Finish:
		d.finished = true
	case e.Ev == history.Requeue:
		d.dueAt = e.T + e.Defer
	case e.What == history.NoteForgot:
		d.ignored = true
	}
}

// partitionIn returns the partition of a position "<partition>/<offset>", and "" for any other.
func partitionIn(position string) string {
	partition, _, found := strings.Cut(position, "/")
	if !found {
		return ""
	}
	return partition
}

// on returns the latest delivery on a channel, or nil.
func (m *message) on(channel string) *delivery {
	for i := range m.deliveries {
		if m.deliveries[i].channel == channel {
			return &m.deliveries[i]
		}
	}
	return nil
}

// lastDelivery returns the latest delivery on a channel, or on any if that is "". It returns nil if there
// is none before the given time.
func (m *message) lastDelivery(channel string, before int64) (last *delivery) {
	for i, d := range m.deliveries {
		counts := d.at < before && (channel == "" || d.channel == channel)
		if counts && (last == nil || d.at > last.at) {
			last = &m.deliveries[i]
		}
	}
	return last
}

// timerSlack is how late a broker may release a delayed message, in ns.
const timerSlack = 1_000_000_000

// passed returns when a channel first delivered a message that was behind m.
func (all *messages) passed(m *message, channel string) (at int64, passed bool) {
	l, joined := lane{channel, m.producer, m.partition}, m.ackedAt
	switch d := m.on(channel); {
	case d != nil && d.dueAt == 0:
		l, joined = lane{channel: channel, client: d.consumer}, d.at
	case d != nil:
		joined = d.dueAt + timerSlack
	case m.ackedAt == 0:
		return 0, false
	case m.delay > 0:
		joined += m.delay + timerSlack
	}
	marks := all.progress[l]
	i, _ := slices.BinarySearchFunc(marks, joined+1, func(k mark, t int64) int { return cmp.Compare(k.joined, t) })
	if i == len(marks) {
		return 0, false
	}
	return marks[i].at, true
}

// oldestIn returns the oldest message that a text names, or nil.
func (all *messages) oldestIn(text string) (oldest *message) {
	for word := range strings.FieldsSeq(text) {
		m := all.byID[strings.Trim(word, ",;:.()")]
		if m != nil && (oldest == nil || m.sentAt < oldest.sentAt) {
			oldest = m
		}
	}
	return oldest
}

// oldestUnfinished returns the oldest message that a channel should have finished by some time, or nil.
func (all *messages) oldestUnfinished(channel string, by int64) *message {
	var begun bool // the channel may be younger than the first messages
	for _, m := range all.inOrder {
		d := m.on(channel)
		begun = begun || d != nil
		isOwed := begun && m.ackedAt != 0 && m.ackedAt+m.delay < by
		if isOwed && (d == nil || !d.finished && d.dueAt < by) {
			return m
		}
	}
	return nil
}
