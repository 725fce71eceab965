package journalv1

import (
	"cmp"
	"slices"

	"pestle/broker/index"
	"pestle/broker/state"
	"pestle/broker/step"
)

// The two formats record the first delivery of a message that was published with a delay in
// different ways. In version 1 it is implied: the message counts as delivered if its offset
// is below the channel's watermark and it was due at the channel's last ledger entry. Today
// it counts as delivered only if the channel has a due time for it (state.Channel.Due).

// deferredMessages finds a channel's deferred messages as they come to count as delivered.
type deferredMessages struct {
	scanned uint64              // all deferred messages below this offset were added to waiting
	waiting step.Heap[*delayed] // messages below the watermark that were not due yet
}

// delayed is a deferred message, as an element of a step.Heap.
type delayed struct {
	state.DueTime
	place int
}

func (d *delayed) Before(other *delayed) bool {
	return d.At < other.At || d.At == other.At && d.Offset < other.Offset
}

func (d *delayed) Place() *int { return &d.place }

// addDelivered extends a ledger entry with the due times of the messages that count as
// delivered from that entry on. It must be called before the entry is applied to ch.
func (x *deferredMessages) addDelivered(p *state.Partition, ch *state.Channel, e *state.Ledger) {
	p.Messages.From(max(x.scanned, ch.Start), func(m index.Message) bool {
		if m.Offset < e.Watermark && m.Due != 0 {
			x.waiting.Push(&delayed{DueTime: state.DueTime{Offset: m.Offset, At: m.Due}})
		}
		return m.Offset < e.Watermark
	})
	x.scanned = max(x.scanned, e.Watermark)
	for x.waiting.Len() > 0 && x.waiting.Top().At <= e.AsOf {
		m := x.waiting.Pop()
		if _, requeued := ch.Due[m.Offset]; !requeued && ch.Unfinished(m.Offset) {
			e.Due = append(e.Due, m.DueTime)
		}
	}
	// If the entry itself requeues one of these messages, its own due time comes first and
	// is the one that stays.
	slices.SortStableFunc(e.Due, func(a, b state.DueTime) int { return cmp.Compare(a.Offset, b.Offset) })
	e.Due = slices.CompactFunc(e.Due, func(a, b state.DueTime) bool { return a.Offset == b.Offset })
}
