package delivery

import (
	"encoding/binary"
	"slices"

	"pestle/broker/internal/guard"
	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// On an ordered channel, a partition delivers to one consumer, its owner, and has at most
// one message in flight. A message that must be delivered again holds up all later ones. The
// partition's leader enforces both rules by itself, so they do not depend on how owners are
// chosen.
//
// The leader of the topic's first partition chooses the owners; see assign. It stores the
// assignment in the metadata, where every leader reads it and where it survives a failover.
// If the assigned consumer is not available at a partition for some time, for example because
// the metadata has no leader, the partition's leader chooses another.

const (
	// rebalanceDelay is the time from a change of the consumers to the new assignment. It lets
	// consumers that come or go together cause one rebalance.
	rebalanceDelay = 20 * step.Millisecond
	// idleGrace is how long a consumer with RDY 0 keeps its partitions.
	idleGrace = 1000 * step.Millisecond
	// orphanWait is how long a partition waits for its assigned consumer, or for a new
	// assignment, before its leader chooses an owner.
	orphanWait = 1000 * step.Millisecond
	// proposalWait is how long an assignment may take to be committed before it is proposed
	// again.
	proposalWait = 5000 * step.Millisecond
)

// order is a leader's state for one partition of an ordered channel.
type order struct {
	active   bool      // the channel was ordered when Run last visited it
	owner    *Consumer // nil if no consumer may receive messages
	assigned Member    // the owner according to the metadata; zero if there is none
	revision uint64    // revision of the assignment from which assigned was read
	stale    bool      // the owner must be chosen again
	bars     bool      // a possible owner was barred when the owner was chosen
	orphaned int64     // monotonic time since which the assigned consumer is unavailable, or 0
	timer    step.Deadline
	retries  []uint64 // offsets of messages that were put into the deferred heap for another delivery

	// The remaining fields are used only on the topic's first partition.
	rebalance  step.Deadline
	quietUntil int64 // monotonic time until which a proposed assignment is awaited
}

// mayOwn reports whether a consumer can be the owner of a partition. One with RDY 0 soon
// loses its partitions, because a stock client with a small max_in_flight leaves some of its
// connections at RDY 0 for a long time.
func (c *Delivery) mayOwn(cn *Consumer) bool {
	return !cn.Passive && (cn.Ready > 0 || c.Now.Mono < cn.graceUntil)
}

// owns reports whether a consumer may receive the next message of an ordered channel now.
func (ch *Channel) owns(cn *Consumer) bool { return cn == ch.order.owner && !ch.awaitsOutcome() }

// awaitsOutcome reports whether a delivered message is neither finished nor ready to be
// delivered again. It is then in flight, waits for a retry, or is becoming a dead letter.
func (ch *Channel) awaitsOutcome() bool {
	o := &ch.order
	for ; len(o.retries) > 0; o.retries = o.retries[1:] {
		if offset := o.retries[0]; ch.Items[offset] == nil && ch.State.Unfinished(offset) && !ch.pending.isDone(offset) {
			return true
		}
		ch.core.Work++
	}
	return len(ch.Items) > ch.ready.Len()
}

// noteRetry is called when a message goes into the deferred heap.
func (ch *Channel) noteRetry(offset uint64, attempts uint16) {
	if ch.order.active && attempts > 0 {
		ch.order.retries = append(ch.order.retries, offset)
	}
}

// keepOrder is called before an item goes into the ready heap. On an ordered channel,
// redeliveries come first, in the order of their offsets.
func (it *item) keepOrder() {
	if it.ch.order.active && it.Attempts > 0 {
		it.eligible = 0
	}
}

// consumerChanged is called when a consumer joins or leaves a channel, or may have gained or
// lost the ability to own partitions.
func (c *Delivery) consumerChanged(ch *Channel, cn *Consumer) {
	o := &ch.order
	if !o.active {
		return
	}
	if cn == o.owner && (cn.Channel != ch || cn.Passive) {
		o.owner, o.stale = nil, true
	}
	if cn == o.owner || cn.Member == o.assigned || o.bars || o.owner == nil && !o.timer.IsSet() && c.mayOwn(cn) {
		o.stale = true
	}
	c.planRebalance(ch, c.Now.Mono+rebalanceDelay)
	c.Wake(ch)
}

// readyChanged is called after a consumer's RDY count has changed from the given value.
func (c *Delivery) readyChanged(cn *Consumer, was int64) {
	if cn.Channel == nil || (was > 0) == (cn.Ready > 0) {
		return
	}
	if cn.Ready == 0 {
		cn.graceUntil = c.Now.Mono + idleGrace
	}
	c.consumerChanged(cn.Channel, cn)
}

// OwnersChanged handles a new assignment of a channel's partitions in the metadata.
func (c *Delivery) OwnersChanged(t *state.Topic, channel uint32) {
	c.Work.Add(t.Width())
	for _, x := range t.Placements {
		c.Wake(c.Channel(x.Partition, channel))
	}
}

// MetadataReplaced handles a snapshot of the metadata, which may hold new assignments for any channel.
func (c *Delivery) MetadataReplaced() {
	for _, t := range c.Meta.Topics {
		for _, ch := range t.Channels {
			c.OwnersChanged(t, ch.ID)
		}
	}
}

// settleOwner runs before a channel delivers. It updates the partition's owner, and puts it
// into the round-robin queue if it may receive a message.
func (c *Delivery) settleOwner(ch *Channel) {
	o := &ch.order
	if ordered := ch.leads && ch.Policy.Ordered; ordered != o.active {
		c.switchOrder(ch, ordered)
	}
	if !o.active || ch.suspended { // a new leader does not know all consumers yet
		return
	}
	if assigned, revision := c.assignedOwner(ch); revision != o.revision {
		o.stale = o.stale || assigned != o.assigned
		o.assigned, o.revision, o.quietUntil = assigned, revision, 0
		c.planRebalance(ch, c.Now.Mono+rebalanceDelay) // a former leader may have made the assignment
	}
	if o.stale {
		c.chooseOwner(ch)
	}
	if o.owner != nil && !ch.awaitsOutcome() {
		ch.turns.add(o.owner)
	}
}

// switchOrder starts or stops the enforcement of order on a partition.
func (c *Delivery) switchOrder(ch *Channel, ordered bool) {
	c.forgetOrder(ch)
	if !ordered {
		c.Work.Add(len(ch.consumers))
		for _, cn := range ch.consumers {
			ch.turns.add(cn)
		}
		return
	}
	ch.order.active, ch.order.stale = true, true
	c.Work.Add(len(ch.deferred) / comparisonsPerWork)
	for _, x := range ch.deferred {
		ch.noteRetry(x.offset(), x.attempts())
	}
	again := ch.ready.again
	for ch.ready.again = (lane{}); again.items.Len() > 0; c.Work++ {
		it := again.items.Top()
		again.remove(it)
		c.makeReady(it)
	}
	c.planRebalance(ch, c.Now.Mono+rebalanceDelay)
}

// endOrder stops the enforcement of order, if the partition has it. The consumers that were no
// owners return to the round-robin queue, because the channel may not be ordered any more when Run
// next visits it.
func (c *Delivery) endOrder(ch *Channel) {
	if ch.order.active {
		c.switchOrder(ch, false)
	}
}

// forgetOrder discards a channel's ordering state. Run rebuilds it if it is still needed.
func (c *Delivery) forgetOrder(ch *Channel) {
	c.Deadlines.Cancel(&ch.order.timer)
	c.Deadlines.Cancel(&ch.order.rebalance)
	ch.order = order{}
}

// chooseOwner makes the assigned consumer the partition's owner. Without it, the present owner
// stays, and after orphanWait any consumer will do.
func (c *Delivery) chooseOwner(ch *Channel) {
	o, now := &ch.order, c.Now.Mono
	o.stale = false
	c.Deadlines.Cancel(&o.timer)
	able, barredUntil := c.withoutBarred(c.possibleOwners(ch))
	o.bars = barredUntil != 0
	switch i := slices.IndexFunc(able, func(cn *Consumer) bool { return cn.Member == o.assigned }); {
	case i >= 0:
		o.owner, o.orphaned = able[i], 0
	case slices.Contains(able, o.owner):
	case len(able) == 0:
		o.owner, o.orphaned = nil, 0
	case o.bars: // spread the barred consumer's partitions
		c.Config.Guards.Add(guard.OwnerBarred)
		o.owner, o.orphaned = able[int(ch.part.ID)%len(able)], 0
	default:
		if o.orphaned == 0 {
			c.Config.Guards.Add(guard.OwnerMissing)
			o.orphaned = now
		}
		if o.owner = nil; now < o.orphaned+orphanWait && o.assigned != (Member{}) {
			c.Deadlines.Set(&o.timer, o.orphaned+orphanWait, ownerTimer{ch})
		} else {
			o.owner, o.orphaned = able[0], 0
		}
	}
	if o.owner != nil && o.owner.Ready == 0 {
		c.Deadlines.Set(&o.timer, o.owner.graceUntil, ownerTimer{ch})
	}
	if o.bars && (!o.timer.IsSet() || barredUntil < o.timer.At) {
		c.Deadlines.Set(&o.timer, barredUntil, ownerTimer{ch})
	}
}

// possibleOwners returns the consumers that can own a partition, in the order in which they
// subscribed.
func (c *Delivery) possibleOwners(ch *Channel) (able []*Consumer) {
	c.Work.Add(len(ch.consumers))
	for _, cn := range ch.consumers {
		if c.mayOwn(cn) {
			able = append(able, cn)
		}
	}
	return able
}

// ownerTimer fires when a partition's owner may have to change because time has passed.
type ownerTimer struct{ ch *Channel }

func (t ownerTimer) Expire(step.Time, *step.Effects) {
	t.ch.order.stale = true
	t.ch.core.Wake(t.ch)
}

// planRebalance makes a topic's first partition check the assignment no later than the given
// monotonic time. It does nothing on other partitions.
func (c *Delivery) planRebalance(ch *Channel, at int64) {
	timer := &ch.order.rebalance
	if t := c.Meta.TopicOf(ch.part.ID); (t == nil || t.Partition == ch.part.ID) && (!timer.IsSet() || at < timer.At) {
		c.Deadlines.Set(timer, at, rebalanceTimer{ch})
	}
}

// rebalanceTimer fires when the assignment of an ordered channel must be checked.
type rebalanceTimer struct{ ch *Channel }

// Expire proposes a new assignment if the stored one does not suit the channel's consumers.
func (x rebalanceTimer) Expire(now step.Time, _ *step.Effects) {
	ch, c := x.ch, x.ch.core
	t := c.Meta.TopicOf(ch.part.ID)
	switch {
	case c.Stopping != step.Serving:
		return
	case t == nil || !t.Has(ch.State.ID) || ch.suspended: // this node's metadata is behind, or it does not know all consumers yet
		c.planRebalance(ch, now.Mono+5*rebalanceDelay)
		return
	case t.Partition != ch.part.ID:
		return
	case now.Mono < ch.order.quietUntil:
		c.planRebalance(ch, ch.order.quietUntil)
		return
	}
	members := c.possibleOwners(ch)
	for _, cn := range members {
		if cn.Ready == 0 {
			c.planRebalance(ch, cn.graceUntil)
		}
	}
	e := c.Meta.Settings.Find(t.Partition, ch.State.ID, state.SettingOwners)
	previous := make([]Member, t.Width())
	for i := range previous {
		previous[i] = ownerIn(e.Value, i)
	}
	c.Work.Add(len(previous))
	next := assignAmong(previous, clientsOf(members))
	// If consumers are subscribed but none is ready, they will probably return together.
	if slices.Equal(next, previous) || len(members) == 0 && len(ch.consumers) > 0 {
		return
	}
	e.Value, ch.order.quietUntil = encodeOwners(next), now.Mono+proposalWait
	c.consensus.Propose(proposal.Proposal{Kind: state.KindSetting, Payload: e.Encode()})
	c.planRebalance(ch, ch.order.quietUntil)
}

// assignedOwner returns the consumer to which the metadata assigns the channel's partition,
// and the revision of that assignment.
func (c *Delivery) assignedOwner(ch *Channel) (owner Member, revision uint64) {
	t := c.Meta.TopicOf(ch.part.ID)
	if t == nil {
		return Member{}, 0
	}
	e := c.Meta.Settings.Find(t.Partition, ch.State.ID, state.SettingOwners)
	return ownerIn(e.Value, t.NumberOf(ch.part.ID)), e.Revision
}

// ownerStats returns the owner of the partition, or nil if the channel is not ordered. Only the
// leader knows the owner for certain; other nodes return the assigned one.
func (ch *Channel) ownerStats() *step.Owner {
	var m Member
	switch {
	case !ch.Policy.Ordered:
		return nil
	case ch.order.owner != nil:
		m = ch.order.owner.Member
	case !ch.leads:
		m, _ = ch.core.assignedOwner(ch)
	}
	return &step.Owner{Node: m.Node, Conn: step.ConnID(m.Conn)}
}

func encodeOwners(owners []Member) (dst []byte) {
	for _, m := range owners {
		dst = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(dst, m.Node), m.Conn)
	}
	return dst
}

// ownerIn returns the owner of the partition with the given number in a stored assignment.
func ownerIn(stored []byte, number int) Member {
	if len(stored) < (number+1)*state.OwnerSize {
		return Member{}
	}
	record := stored[number*state.OwnerSize:]
	return Member{binary.LittleEndian.Uint64(record), binary.LittleEndian.Uint64(record[8:])}
}
