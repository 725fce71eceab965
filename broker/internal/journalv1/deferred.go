package journalv1

import (
	"cmp"
	"slices"

	"pestle/broker/index"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Journal version 1 and the current format record the first delivery of a deferred message
// differently. In version 1 it is implied: the message counts as delivered if the channel's
// delivery position (watermark) has passed it, and it was due when the channel last
// recorded its progress. In the current format, it counts as delivered only if the channel
// has a due time for it (state.Channel.Due).

// deferredMessages tracks which of a channel's deferred messages version 1 regarded as
// delivered, as the log is replayed.
type deferredMessages struct {
	scanned uint64              // all deferred messages below this offset were added to waiting
	waiting step.Heap[*delayed] // messages that delivery has skipped because they were not due yet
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

// addDelivered extends a delivery progress entry e with the due times of the deferred
// messages that count as delivered from that entry on. It must be called before e is
// applied to ch.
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
		if !ch.Due.Has(m.Offset) && ch.Unfinished(m.Offset) {
			e.Due = append(e.Due, m.DueTime)
		}
	}
	// If the entry already has a due time for a message, because it requeues the message,
	// keep that due time and drop the added one.
	slices.SortStableFunc(e.Due, func(a, b state.DueTime) int { return cmp.Compare(a.Offset, b.Offset) })
	e.Due = slices.CompactFunc(e.Due, func(a, b state.DueTime) bool { return a.Offset == b.Offset })
}
