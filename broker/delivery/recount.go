package delivery

import (
	"fmt"
	"maps"
	"slices"
)

// Miscounted checks the channels' running counters against a full recount, which visits
// every unfinished message. It describes the first mismatch, or returns "" if there is
// none.
func (c *Delivery) Miscounted() string {
	for _, id := range slices.Sorted(maps.Keys(c.Channels)) {
		if ch := c.Channels[id]; ch.leads {
			if wrong := ch.miscounted(); wrong != "" {
				return ch.part.Topic + "/" + ch.State.Name + ": " + wrong
			}
		}
	}
	return ""
}

func (ch *Channel) miscounted() string {
	inFlight := int64(0)
	for _, cn := range append([]*Consumer{&ch.absent}, ch.consumers...) {
		held, queued := int64(0), int64(0)
		for it := cn.first; it != nil; it = it.next {
			held++
			if it.holder != cn || it.state != itemInFlight || ch.Items[it.offset] != it {
				return fmt.Sprintf("message %d is in flight to a client that does not hold it", it.offset)
			}
		}
		for _, it := range cn.outbox {
			queued += it.queued
		}
		if held != cn.InFlight || queued != cn.queued {
			return fmt.Sprintf("a client has %d messages in flight and %d bytes queued, but its counters say %d and %d", held, queued, cn.InFlight, cn.queued)
		}
		inFlight += held
	}
	if inFlight != ch.inFlight {
		return fmt.Sprintf("%d messages are in flight, but the counter says %d", inFlight, ch.inFlight)
	}
	// Every unfinished message must be in exactly one place: in ch.Items, in the deferred
	// heap, or in the part of the partition that the channel has not read yet. A corrupt
	// message is in none of them.
	places := int64(len(ch.Items) + len(ch.deferred))
	for o := ch.State.Floor(); o < ch.part.End(); o = ch.State.Finished.Next(o + 1) {
		m, stored := ch.part.Messages.At(o)
		switch {
		case !stored || m.Corrupt:
			return ""
		case o >= ch.cursor && !ch.outOfLogOrder(m), m.Due != 0 && ch.unparked.Lo <= o && o < ch.unparked.Hi && !ch.State.Due.Has(o):
			places++
		case !ch.isParked() && o >= ch.requeuedFrom && ch.State.Due.Has(o):
			places++
		}
	}
	if left := int64(ch.part.End()-ch.State.Start) - ch.done; places != left {
		return fmt.Sprintf("%d messages are waiting, deferred or in flight, but the counters say that %d are unfinished", places, left)
	}
	return ""
}
