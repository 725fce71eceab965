package promise

import (
	"slices"

	"pestle/broker/state"
)

// partition is the expected state of one log of messages.
type partition struct {
	id       uint32
	topic    string
	next     uint64
	messages table[*message] // those that must be stored
	channels table[*channel]
	paused   bool
	pausedAt uint64 // while paused, the first offset that the channels must not see
	counts   counts

	settings    []state.Setting
	limits      state.Retention
	width       int    // of the topic, once it has grown
	trimmed     uint64 // offset below which trims have passed over the history
	trimmedAt   int64  // timestamp of the newest message that they have passed under the present limits
	freed       int64  // size of the messages that were removed from the history since the last publish
	under, over int64  // see estimateError
	keys        keys

	lastTrim proposedTrim
	owedTrim debt
}

// message is what all channels share about a message. It is stored while it has a holder, is
// unclaimed or is retained.
type message struct {
	offset  uint64
	logTime int64
	due     dueTime // zero without a delay
	ttl     int64
	size    int64
	private bool // it belongs to one channel
	legacy  bool // it is private, and was stored below feature level 3, which does not record that

	holders   int
	unclaimed bool // it waits for the topic's first channel
	retained  bool // it is kept for replays
}

// dueTime is the earliest time at which a message may be delivered.
type dueTime struct {
	clock int64 // on the group's clock
	true  int64 // in true time; 0 if unknown
}

// channel is the expected state of one channel on one partition.
type channel struct {
	id               uint32
	name             string
	paused           bool
	epoch            uint32
	start, watermark uint64
	soughtAt         int64
	open             table[*holding]
	counts           counts
}

// holding is the replicated state of a message that a channel has not finished.
type holding struct {
	*message
	replayed bool
	attempts uint16 // 0 unless an entry has listed 2 or more
	unsent   bool   // an entry has listed 0 attempts
	retry    dueTime
	failures state.Failures
}

func (p *partition) key() uint64 { return uint64(p.id) }
func (m *message) key() uint64   { return m.offset }
func (ch *channel) key() uint64  { return uint64(ch.id) }

// born returns the time from which a message's age counts.
func (m *message) born() int64 { return max(m.logTime, m.due.clock) }

// end returns the offset below which channels may see messages.
func (p *partition) end() uint64 {
	if p.paused {
		return p.pausedAt
	}
	return p.next
}

func (p *partition) retains() bool { return p.limits.MaxAge != 0 || p.limits.MaxBytes != 0 }

// store appends a message for one channel, or for all if that is nil.
func (p *partition) store(m *message, only *channel) {
	m.offset, m.private = p.next, only != nil
	m.unclaimed, m.retained = len(p.channels) == 0, p.retains() && !m.private
	p.messages, p.next = append(p.messages, m), p.next+1
	p.freed, p.under, p.over = 0, 0, 0
	for _, ch := range p.channels {
		if only == nil || ch == only {
			ch.hold(m, false)
		}
	}
}

func (ch *channel) hold(m *message, replayed bool) {
	ch.open.add(&holding{message: m, replayed: replayed})
	m.holders++
}

// drop takes the messages in [lo, hi) from a channel, and returns their number.
func (p *partition) drop(ch *channel, lo, hi uint64) int64 {
	dropped := ch.open.between(lo, hi)
	for _, h := range dropped {
		ch.open.remove(h.offset)
		h.holders--
		p.release(h.message)
	}
	return int64(len(dropped))
}

// release discards a message unless it has a reason to stay.
func (p *partition) release(m *message) {
	if m.holders == 0 && !m.unclaimed && !m.retained {
		if p.messages.remove(m.offset); m.offset >= p.trimmed {
			p.freed += m.size
		}
	}
}

// change calls do for each message, and then releases it.
func (p *partition) change(do func(*message)) {
	for _, m := range slices.Clone(p.messages) {
		do(m)
		p.release(m)
	}
}

// length returns the number of messages that count toward max_length in a channel, or, given nil,
// in the whole partition.
func (p *partition) length(of *channel) (n int64) {
	switch {
	case of != nil:
		return count(of.open, func(h *holding) bool { return !h.replayed })
	case len(p.channels) == 0:
		return count(p.messages, func(m *message) bool { return m.unclaimed })
	}
	for _, ch := range p.channels {
		n = max(n, p.length(ch))
	}
	return n
}

func count[T any](list []T, matches func(T) bool) (n int64) {
	for _, x := range list {
		if matches(x) {
			n++
		}
	}
	return n
}
