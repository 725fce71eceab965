package delivery

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// These fields are not totals. Statistics that only grow: Channel.requeues, Channel.timeouts,
// Consumer.Delivered, Consumer.Requeued. Overwritten regularly: Delivery.budget,
// Delivery.budgetAt, Delivery.Nodes, Consumer.Ready, Consumer.sibling,
// Consumer.graceUntil. Package client checks Consumer.Framed.

// Miscounted checks the channels' running counters against a full recount, which visits
// every unfinished message. It describes the first mismatch, or returns "" if there is
// none.
func (c *Delivery) Miscounted() string {
	inFlight := int64(0)
	for _, id := range slices.Sorted(maps.Keys(c.Channels)) {
		ch := c.Channels[id]
		inFlight += ch.inFlight
		wrong := ch.miscountedProgress()
		if wrong == "" && ch.leads {
			wrong = ch.miscounted()
		}
		if wrong != "" {
			return ch.part.Topic + "/" + ch.State.Name + ": " + wrong
		}
	}
	if inFlight != c.inFlight {
		return fmt.Sprintf("%d messages are in flight on all channels, but the counter says %d", inFlight, c.inFlight)
	}
	if c.OldestReads < 0 || c.OldestReads > 0 && !c.writer.Reading() {
		return fmt.Sprintf("statistics wait for %d index pages, but none is being read", c.OldestReads)
	}
	return c.miscountedTables()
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
	if wrong := ch.miscountedFailures(); wrong != "" {
		return wrong
	}
	// Every unfinished message must be in exactly one place: in ch.Items, dormant, in the deferred
	// heap, or in the part of the partition that the channel has not read yet. A corrupt
	// message is in none of them.
	places := int64(len(ch.Items) + ch.ready.dormant() + len(ch.deferred))
	for o := ch.State.Floor(); o < ch.part.End(); o = ch.State.Finished.Next(o + 1) {
		m, stored := ch.part.Messages.At(o)
		switch {
		case !stored || m.Corrupt:
			return ""
		case o >= ch.cursor && !ch.outOfLogOrder(m), m.Due != 0 && ch.unparked.Lo <= o && o < ch.unparked.Hi && !ch.State.Due.Has(o):
			places++
		case !ch.isParked() && o >= ch.requeuedFrom && ch.State.Due.Has(o) && !ch.wasAdopted(o):
			places++
		}
	}
	if left := ch.part.Extent(ch.State) - ch.done; places != left {
		return fmt.Sprintf("%d messages are waiting, deferred or in flight, but the counters say that %d are unfinished", places, left)
	}
	return ""
}

// miscountedTables checks the tables that refer to channels and deliveries, and the timers.
func (c *Delivery) miscountedTables() string {
	open := 0
	for _, g := range c.Groups {
		for _, p := range g.Partitions {
			open += len(p.Channels)
		}
	}
	if open != len(c.Channels) {
		return fmt.Sprintf("%d channels are open, but %d have delivery state", open, len(c.Channels))
	}
	for _, key := range slices.Sorted(maps.Keys(c.unwritten)) {
		if ch := c.unwritten[key]; c.Channels[key] != ch || ch.pending.changes == 0 {
			return "channel " + ch.State.Name + " counts as having progress to replicate, but it has none or is closed"
		}
	}
	for _, token := range slices.Sorted(maps.Keys(c.reads)) {
		if it := c.reads[token]; it.reading != token || !c.isInFlight(it) {
			return fmt.Sprintf("message %d of channel %s is being read, but it is not in flight", it.offset, it.ch.State.Name)
		}
	}
	for d := range c.Deadlines.All {
		if it, ok := d.What.(*item); ok && !c.isInFlight(it) {
			return fmt.Sprintf("message %d of channel %s has a timeout, but it is not in flight", it.offset, it.ch.State.Name)
		}
	}
	return ""
}

func (c *Delivery) isInFlight(it *item) bool {
	return it.state == itemInFlight && it.ch.Items[it.offset] == it && c.Channels[it.ch.Key()] == it.ch
}

// miscountedProgress checks the parts of a channel that exist on followers too.
func (ch *Channel) miscountedProgress() string {
	queued := 0
	for cn := ch.turns.first; cn != nil; cn = cn.behind {
		queued++
	}
	if queued > len(ch.consumers) {
		return fmt.Sprintf("%d consumers wait for their turn, but only %d are subscribed", queued, len(ch.consumers))
	}
	relayed := 0
	for _, cn := range ch.consumers {
		if cn.Relay != nil {
			relayed++
		}
	}
	if relayed != ch.relayed || len(ch.siblings) > len(ch.consumers) {
		return fmt.Sprintf("%d of %d consumers are relayed, but the counter says %d, and %d client names are known", relayed, len(ch.consumers), ch.relayed, len(ch.siblings))
	}
	l := &ch.pending
	if l.proposed != 0 && !ch.core.consensus.Replicas[ch.group].Proposed.Has(l.proposed) {
		return "the channel waits for a progress entry that is not pending, so it would never write another"
	}
	if !ch.leads && (ch.inFlight != 0 || len(ch.Items)+ch.ready.Len()+len(ch.deferred)+l.changes > 0 || ch.due.IsSet() || l.timer.IsSet()) {
		return fmt.Sprintf("this node does not lead, but it still has timers or messages to deliver (%d in flight, %d deferred)", ch.inFlight, len(ch.deferred))
	}
	return ""
}

// Leftover describes something that is still held for a channel, or returns "". It must
// return "" soon after the cluster has no clients and no topics.
func (c *Delivery) Leftover() string {
	if len(c.Channels)+len(c.awake)+len(c.unparked)+len(c.reads)+len(c.redrivers) > 0 || c.parking.IsSet() {
		return fmt.Sprintf("%d channels are open, %d are waiting to be served, and %d messages are being read", len(c.Channels), len(c.awake)+len(c.unparked), len(c.reads))
	}
	return ""
}

// InFlight returns the number of messages in flight on all channels.
func (c *Delivery) InFlight() int64 { return c.inFlight }

// StepQuota returns the number of messages that all channels together may handle in one
// step, and the number that each channel may handle beyond that.
func (c *Delivery) StepQuota() (shared, each int64) {
	return int64(cmp.Or(c.Config.Thresholds.StepBudget, stepBudget)), int64(c.minBatch())
}
