package promise

import (
	"bytes"
	"fmt"

	"pestle/broker/state"
	"pestle/sim/invariant"
)

// cause says why a message has left a channel or topic.
type cause int

const (
	expired cause = iota // by any limit
	finished
	dead
	deleted
	redriven
	emptied
	skipped
	channelDeleted
	causes
)

// counts holds the number of removed messages by cause.
type counts [causes]int64

// String returns the cause's name in the broker's statistics.
func (c cause) String() string {
	return [causes]string{"expired", "finished", "dead_letter", "deleted", "redriven", "emptied", "skipped", "channel_deleted"}[c]
}

// countsOf converts the broker's counts.
func countsOf[C fmt.Stringer](all func(func(C, int64) bool)) (sum counts) {
	for given, n := range all {
		c, name := causes-1, given.String()
		for c > expired && c.String() != name {
			c--
		}
		sum[c] += n
	}
	return sum
}

// expect reports a difference between the broker's state and the tracker's. The channel may be nil.
func expect[T comparable](e *entry, p *partition, ch *channel, what string, got, want T) {
	if got == want {
		return
	}
	name := p.topic
	if ch != nil {
		name += "/" + ch.name
	}
	e.fail(invariant.EntryEffect, "after entry %d of group %d, %s has on partition %d: %s %+v, expected %+v", e.fact.Index, e.fact.Group, name, p.id, what, got, want)
}

// compareAll is compare for all messages and settings.
func (e *entry) compareAll(p *partition, channel uint32) {
	if !e.compare(p, channel, 0, p.next) {
		return
	}
	actual := e.after.Partition(p.id)
	expect(e, p, nil, "stored messages", actual.Lacks()+int64(actual.Messages.Count()), int64(len(p.messages)))
	expect(e, p, nil, "retained messages", actual.Retained(), count(p.messages, func(m *message) bool { return m.holders == 0 && !m.unclaimed }))
	if channel == 0 || len(p.channels) == 0 {
		expect(e, p, nil, "length", actual.Length(), p.length(nil))
	}
	for _, x := range p.settings {
		if got := e.after.Settings.Get(p.id, x.Channel, x.Name); !bytes.Equal(got, x.Value) {
			expect(e, p, p.channels.get(uint64(x.Channel)), "the setting "+x.Name, fmt.Sprintf("%q", got), fmt.Sprintf("%q", x.Value))
		}
	}
}

// compare checks the totals of a partition and of one of its channels, or of all if that is 0, and the
// messages in [lo, hi). It reports whether the partition is tracked and shows no difference.
func (e *entry) compare(p *partition, channel uint32, lo, hi uint64) bool {
	if p == nil || e.partition(p.id) != p {
		return false
	}
	actual, channels := e.after.Partition(p.id), p.channels
	if expect(e, p, nil, "existence", actual != nil, true); actual == nil {
		return false
	}
	keys, _ := actual.KeyWindow(0)
	removals := actual.Removals()
	expect(e, p, nil, "next offset", actual.Next, p.next)
	expect(e, p, nil, "paused", actual.Paused, p.paused)
	expect(e, p, nil, "visible up to", actual.End(), p.end())
	expect(e, p, nil, "channels", len(actual.Channels), len(p.channels))
	expect(e, p, nil, "limits", actual.Retention, p.limits)
	expect(e, p, nil, "trimmed up to the time", actual.TrimmedAt, p.trimmedAt)
	expect(e, p, nil, "idempotency keys", keys, len(p.keys.list))
	e.compareCounts(p, nil, countsOf(removals.All), &p.counts)
	if channel != 0 {
		channels = channels.between(uint64(channel), uint64(channel)+1)
	}
	for _, ch := range channels {
		e.compareChannel(p, ch, actual.Channel(ch.id))
	}
	e.compareMessages(p, channels, lo, hi)
	return e.breach == nil
}

func (e *entry) compareChannel(p *partition, ch *channel, actual *state.Channel) {
	if expect(e, p, ch, "existence", actual != nil, true); actual == nil {
		return
	}
	removals := actual.Removals()
	expect(e, p, ch, "unfinished messages", int64(p.next-actual.Start)-actual.Finished.Count(), int64(len(ch.open)))
	expect(e, p, ch, "paused", actual.Paused, ch.paused)
	expect(e, p, ch, "epoch", actual.Epoch, ch.epoch)
	expect(e, p, ch, "delivered up to", actual.Watermark, ch.watermark)
	e.compareCounts(p, ch, countsOf(removals.All), &ch.counts)
}

func (e *entry) compareCounts(p *partition, ch *channel, got counts, want *counts) {
	if e.after.Level < state.Level3 { // it counts only some causes
		*want = got
	}
	for c := range causes {
		if got[c] != want[c] {
			expect(e, p, ch, "removals with the cause "+c.String(), got[c], want[c])
		}
	}
}

// progress is what a channel records about one message.
type progress struct {
	offset             uint64
	unfinished, unsent bool
	attempts           uint16
	due, replayedAt    int64
	failures           state.Failures
}

func progressOf(ch *state.Channel, offset uint64) progress {
	x := progress{offset: offset, unfinished: ch.Unfinished(offset), replayedAt: ch.ReplayedAt(offset)}
	attempts, listed := ch.Attempts.Get(offset)
	x.attempts, x.unsent = attempts, listed && attempts == 0
	x.due, _ = ch.Due.Get(offset)
	x.failures, _ = ch.Failures.Get(offset)
	return x
}

func (ch *channel) progressAt(offset uint64) progress {
	h := ch.open.get(offset)
	if h == nil {
		return progress{offset: offset}
	}
	x := progress{offset: offset, unfinished: true, attempts: h.attempts, unsent: h.unsent, due: h.retry.clock, failures: h.failures}
	if h.replayed {
		x.replayedAt = ch.soughtAt
	}
	return x
}

// compareMessages checks the stored messages in [lo, hi), and lo itself even if it must be gone.
func (e *entry) compareMessages(p *partition, channels table[*channel], lo, hi uint64) {
	actual := e.after.Partition(p.id)
	for offset, rest := lo, p.messages.from(lo+1); offset < min(hi, p.next) && e.breach == nil; offset, rest = rest[0].offset, rest[1:] {
		if stored := offset != lo || p.messages.get(lo) != nil; actual.Needs(offset) != stored {
			expect(e, p, nil, fmt.Sprintf("message %d is kept:", offset), !stored, stored)
		}
		for _, ch := range channels {
			expect(e, p, ch, "message", progressOf(actual.Channel(ch.id), offset), ch.progressAt(offset))
		}
		if len(rest) == 0 {
			return
		}
	}
}
