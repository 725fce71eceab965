package delivery

import (
	"slices"

	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// This file holds what a partition's leader does for consumers whose messages are relayed
// by the node that holds their connection; see package relay.

// Member identifies a consumer's connection in the whole cluster.
type Member struct{ Node, Conn uint64 }

// Relay is the leader's link to the node that holds a relayed consumer's connection.
type Relay interface {
	// Stalled is called when the consumer leaves the round-robin queue because it cannot
	// take a message.
	Stalled()
	// Hungry is called with true when messages wait and the consumer has no credit on this
	// partition, and with false when the partition needs its credit no longer.
	Hungry(bool)
	// Dropped is called when the channel has discarded all messages in flight.
	Dropped()
}

// Claim identifies one delivery of a message to a new leader.
type Claim struct {
	Epoch    uint32 // the channel's epoch at the time of the delivery
	Offset   uint64
	Attempts uint16
}

// Lease is a delivery that a consumer has not answered yet. Its times are monotonic.
type Lease struct {
	Claim
	Started, Until int64
}

// Group returns the ID of the Raft group that holds the channel's partition.
func (ch *Channel) Group() uint32 { return ch.group }

// Leads reports whether this node delivers the channel's messages.
func (ch *Channel) Leads() bool { return ch.leads }

// ID returns the ID of the message at an offset of the channel's partition.
func (ch *Channel) ID(offset uint64) nsq.MessageID { return (&item{ch: ch, offset: offset}).id() }

// ClaimOf describes the delivery of a message that is in flight.
func (ch *Channel) ClaimOf(offset uint64) Claim {
	return Claim{Epoch: ch.State.Epoch, Offset: offset, Attempts: ch.Items[offset].Attempts}
}

// LacksDelivery reports whether the replicated state has yet to record a delivery of an unfinished message.
func (ch *Channel) LacksDelivery(x Claim) bool {
	isUnknown := x.Epoch > ch.State.Epoch || x.Offset >= ch.part.End()
	isUnfinished := x.Epoch == ch.State.Epoch && ch.State.Unfinished(x.Offset)
	return isUnknown || isUnfinished && ch.recordedAttempts(x.Offset, ch.State.Watermark) < x.Attempts
}

// Unsent returns the number of messages that are assigned to the consumer but not passed to
// its Client yet.
func (cn *Consumer) Unsent() int64 { return int64(len(cn.outbox)) }

// addClients adds the consumers that are connected to this node to a channel's statistics.
func (ch *Channel) addClients(s *step.ChannelStats) {
	ch.core.Work.Add(1 + len(ch.consumers))
	for _, cn := range ch.consumers {
		if cn.Relay != nil {
			s.Relayed += cn.InFlight
			continue
		}
		if s.Clients == nil {
			s.Clients = make([]step.ClientStats, 0, len(ch.consumers))
		}
		if p, ok := cn.Client.(pool); ok {
			s.Clients = append(s.Clients, p.Workers()...)
		} else {
			s.Clients = append(s.Clients, cn.Client.Stats())
		}
	}
}

// Suspend stops or resumes delivery on a group's channels. A new leader suspends them until
// the other nodes have reported what their consumers hold.
func (c *Delivery) Suspend(group uint32, suspended bool) {
	for _, p := range c.Group(group).Partitions {
		c.Work.Add(1 + len(p.Channels))
		for _, shared := range p.Channels {
			ch := c.Channel(p.ID, shared.ID)
			ch.suspended = suspended
			c.Wake(ch)
		}
	}
}

// Adopt puts a message in flight to a consumer that received it earlier, from another
// leader or over another relay session, without sending it again. It reports false if the
// message was finished, requeued with a delay or delivered again in the meantime.
func (c *Delivery) Adopt(now step.Time, cn *Consumer, x Lease) bool {
	c.Work++
	ch := cn.Channel
	if ch == nil || !ch.leads || x.Epoch != ch.State.Epoch || x.Offset >= ch.part.End() || !ch.State.Unfinished(x.Offset) {
		return false
	}
	m, stored := ch.part.Messages.At(x.Offset)
	it, ahead := ch.itemAt(x.Offset), !ch.isParked()
	switch {
	case !stored || m.Corrupt:
		return false
	case it != nil:
		if it.state != itemReady || x.Attempts != 0 && it.Attempts > x.Attempts {
			return false
		}
		ch.ready.Remove(it)
	case x.Offset < ch.cursor || ch.outOfLogOrder(m) || x.Attempts != 0 && ch.deliveredBefore(x.Offset) > x.Attempts:
		return false
	default:
		it = &item{ch: ch, offset: x.Offset, eligible: m.LogTime}
		if m.Unread != nil {
			it.eligible = undated
		}
		ch.Items[x.Offset] = it
		ahead = true
	}
	if ahead && !ch.wasAdopted(x.Offset) {
		ch.adopted.Add(state.Span{Lo: x.Offset, Hi: x.Offset + 1})
	}
	it.message()
	it.Attempts = max(it.Attempts, x.Attempts, 1)
	it.state, it.holder, it.framed, it.started = itemInFlight, cn, true, x.Started
	ch.inFlight++
	c.inFlight++
	cn.InFlight++
	cn.hold(it)
	c.Deadlines.Set(&it.lease, x.Until, it)
	c.witness(step.FactAdopted, it, cn, 0)
	c.noteDelivery(now, it, m.Due)
	return true
}

// wasAdopted reports whether Adopt took a message before the cursor had reached it, or while
// the deferred messages were still being scheduled.
func (ch *Channel) wasAdopted(offset uint64) bool {
	return ch.adopted.Count() > 0 && ch.adopted.Next(offset) != offset
}

// FinishClaimed finishes the messages in s, which consumers finished at a leader that may
// not have replicated that. It skips those that are already finished or in flight again.
func (c *Delivery) FinishClaimed(now step.Time, ch *Channel, epoch uint32, s state.Span) {
	cn := &Consumer{Channel: ch}
	for o := ch.State.Finished.Next(max(s.Lo, ch.State.Start)); o < min(s.Hi, ch.part.End()); o = ch.State.Finished.Next(o + 1) {
		if c.Adopt(now, cn, Lease{Claim: Claim{Epoch: epoch, Offset: o}, Started: now.Mono, Until: now.Mono}) {
			c.Finish(now, cn, ch.ID(o))
		}
	}
	ch.turns.remove(cn)
}

// Unreplicated returns the offsets that consumers have finished at this leader and that no
// applied entry records yet.
func (ch *Channel) Unreplicated() []state.Span {
	if ch.pending.proposed == 0 {
		return ch.pending.finished.Spans()
	}
	return slices.Concat(ch.pending.proposedDone[0], ch.pending.finished.Spans())
}

// Surrender requeues a consumer's in-flight messages without counting a failure, and returns
// the leases of those that the consumer has received.
func (c *Delivery) Surrender(cn *Consumer) (leases []Lease) {
	c.TakeBackUnsent(cn, 0)
	for it := cn.first; it != nil; it = cn.first {
		leases = append(leases, Lease{Claim: it.ch.ClaimOf(it.offset), Started: it.started, Until: it.lease.At})
		c.requeueInPlace(it)
	}
	return leases
}

// TakeBack requeues a message that was relayed but never passed to the consumer's
// connection. The delivery does not count as an attempt.
func (c *Delivery) TakeBack(cn *Consumer, id nsq.MessageID) {
	if it := c.heldBy(cn, id); it != nil && it.state == itemInFlight {
		it.framed, it.queued = false, 0
		c.undeliver(it)
		c.makeReady(it)
	}
}

// TimeOut ends the lease of a relayed message, which the consumer's node has timed.
func (c *Delivery) TimeOut(now step.Time, cn *Consumer, id nsq.MessageID, fx *step.Effects) {
	if it := c.heldBy(cn, id); it != nil && it.state == itemInFlight {
		it.Expire(now, fx)
	}
}

// LimitLeases makes the leases of a relayed consumer end no later than timeout ns after
// their start. Call it when the consumer's node stops timing them.
func (c *Delivery) LimitLeases(cn *Consumer, timeout int64) {
	for it := cn.first; it != nil; it = it.next {
		if c.Work++; it.framed {
			c.Deadlines.Set(&it.lease, max(it.started+timeout, c.Now.Mono+1), it)
		}
	}
}

// SetPassive switches a connection's own Consumer between receiving messages and being a
// placeholder for a subscription whose messages are relayed.
func (c *Delivery) SetPassive(cn *Consumer, passive bool) {
	if cn.Passive == passive {
		return
	}
	if cn.Passive = passive; passive {
		c.SetReady(cn, 0)
		cn.Channel.removeSibling(cn)
	} else {
		cn.Channel.addSibling(cn)
	}
	c.Wake(cn.Channel)
}
