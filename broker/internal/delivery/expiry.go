package delivery

import (
	"slices"

	"pestle/broker/index"
	"pestle/broker/internal/tally"
	"pestle/broker/state"
	"pestle/broker/step"
)

// This file removes messages from a channel without delivering them. A message expires when
// it is next in line and exceeds a limit of its topic. The leader records that in a delivery
// progress entry, like a finish. A message that is in flight or not due yet never expires.

// exceededLimit returns the limit because of which an unfinished message must expire, if there
// is one. It needs the message's state.Channel.ReplayedAt, the time on the group's clock, and the
// number of messages that wait in the channel, including this one.
func exceededLimit(p *state.Partition, m index.Message, replayedAt, now, waiting int64) (cause tally.Cause, exceeded bool) {
	r := p.Retention
	since := max(m.LogTime, m.Due) // a delayed message starts to age when it is due
	switch {
	case since > now:
		return 0, false
	case r.TTL != 0 && now-max(since, replayedAt) >= r.TTL:
		return tally.TTL, true
	case r.MaxAge != 0 && !r.KeepUnfinished && now-since >= r.MaxAge:
		return tally.MaxAge, true
	case r.DropOldest && r.MaxLength != 0 && waiting > r.MaxLength && replayedAt == 0:
		return tally.MaxLength, true
	}
	return tally.MaxBytes, r.MaxBytes != 0 && !r.KeepUnfinished && m.Offset < p.RetainFrom && since <= p.TrimmedAt
}

// noLengthLimit is the number of waiting messages to spare that turns drop_oldest off.
const noLengthLimit = state.MaxOffset

// takeUnexpired is like Channel.take, but passes over the messages that must expire. It drops
// none for the channel's length, because a consumer is waiting.
func (c *Delivery) takeUnexpired(now step.Time, ch *Channel, fx *step.Effects) *item {
	for done := 1; ; done++ {
		it := ch.take(ch.retryingTooMany(), fx)
		if it == nil || !c.expireIfOld(now, it, noLengthLimit) {
			return it
		}
		if !c.mayContinue(ch, done) {
			return nil
		}
	}
}

// expireIfOld makes the item that Channel.take returned expire if it exceeds a limit of its
// topic, and reports whether it did. As many waiting messages as spared says do not count
// toward the length limit.
func (c *Delivery) expireIfOld(now step.Time, it *item, spared int64) bool {
	ch := it.ch
	if ch.part.Retention == (state.Retention{}) {
		return false
	}
	busy := int64(len(ch.Items) - ch.ready.Len() - 1) // in flight, or becoming dead letters
	waiting := ch.part.Extent(ch.State) - ch.done - busy - int64(len(ch.deferred)) - ch.State.Replaying()
	cause, exceeded := exceededLimit(ch.part, it.message(), ch.State.ReplayedAt(it.offset), c.clock(ch).At(now), waiting-spared)
	if exceeded {
		c.expire(now, it, cause)
	}
	return exceeded
}

// unusedCredit returns the number of messages that the channel's consumers have asked for and
// not received, because their connection, the disk or the relay is still busy with earlier ones.
func (ch *Channel) unusedCredit() (n int64) {
	if ch.State.Paused || !ch.part.Retention.DropOldest {
		return 0
	}
	ch.core.Work.Add(len(ch.consumers))
	for _, cn := range ch.consumers {
		n += max(0, min(cn.Allowed(cn.Ready), noLengthLimit)-cn.InFlight)
	}
	if ch.Policy.Ordered {
		return min(n, max(0, 1-ch.inFlight))
	}
	if ch.retryingTooMany() { // the partition asks for no credit, so no home tells it its share
		return n / int64(max(1, ch.width))
	}
	return n
}

// expireInOutbox makes the messages expire that are about to be sent to a consumer although
// they are too old.
func (c *Delivery) expireInOutbox(now step.Time, cn *Consumer) {
	for i := 0; i < len(cn.outbox) && cn.outbox[i].body != nil; {
		it := cn.outbox[i]
		cause, exceeded := c.exceededInOutbox(now, it)
		if !exceeded {
			i++
			continue
		}
		c.undeliver(it)
		c.expire(now, it, cause)
		c.mayContinue(it.ch, minBatch) // suspends the channel if the step's budget is used up
	}
}

// exceededInOutbox returns the limit because of which a message that has been read must not be sent,
// if there is one. The message may have reached a limit of its topic during the read. Its own time
// to live is in a header, and so was unknown before.
func (c *Delivery) exceededInOutbox(now step.Time, it *item) (cause tally.Cause, exceeded bool) {
	ch := it.ch
	if c.outlived(now, it, state.TimeToLive(it.body, it.sum)) {
		return tally.TTL, true
	}
	if ch.part.Retention == (state.Retention{}) {
		return 0, false
	}
	m := it.message()
	m.LogTime = it.logTime // the index page may have left memory
	return exceededLimit(ch.part, m, ch.State.ReplayedAt(it.offset), c.clock(ch).At(now), 0)
}

// outlived reports whether a message's own time to live, which is 0 if it has none, has ended.
func (c *Delivery) outlived(now step.Time, it *item, ttl int64) bool {
	if ttl == 0 {
		return false
	}
	m := it.message()
	return c.clock(it.ch).At(now)-max(it.logTime, m.Due, it.ch.State.ReplayedAt(it.offset)) >= ttl
}

// expire gives up an item that is neither in flight nor in the ready heap.
func (c *Delivery) expire(now step.Time, it *item, cause tally.Cause) {
	c.witnessExpiry(it, cause)
	ch, l := it.ch, &it.ch.pending
	delete(ch.Items, it.offset)
	ch.done++
	l.watermark = max(l.watermark, it.offset+1)
	l.expired.Add(state.Span{Lo: it.offset, Hi: it.offset + 1})
	l.expiredBy[cause]++
	c.forgetMessage(it)
	c.noteChange(now, ch)
}

// expireWaiting makes a channel's waiting messages expire although no consumer asks for
// them. It returns false if it must be called again soon to continue.
func (c *Delivery) expireWaiting(now step.Time, ch *Channel, fx *step.Effects) (complete bool) {
	if c.Work++; ch.leads && ch.isParked() && !ch.isHeldUp() {
		spared := ch.unusedCredit()
		for done := 1; ; done++ {
			it := ch.take(false, fx)
			if it != nil && !c.expireIfOld(now, it, spared) && !c.expireByOwnTTL(now, it, fx) {
				c.makeReady(it)
				break
			}
			if it == nil || !c.mayContinue(ch, done) {
				break
			}
		}
	}
	return !ch.resume.IsSet() && !ch.locating
}

// isDone reports whether this leader has counted a message as finished or expired, although
// the replicated state does not show that yet.
func (l *ledgerPending) isDone(offset uint64) bool {
	has := func(s state.Span) bool { return s.Lo <= offset && offset < s.Hi }
	return l.finished.Next(offset) != offset || l.expired.Next(offset) != offset ||
		l.proposed != 0 && (slices.ContainsFunc(l.proposedDone[0], has) || slices.ContainsFunc(l.proposedDone[1], has))
}

// Removed handles an applied state.Removal. It takes the message away from the channels
// that this node delivers. A consumer that holds the message can no longer finish it.
func (c *Delivery) Removed(done state.Applied) {
	if p := done.Partition; p != nil && c.sweepers[p.ID] != nil {
		c.sweepers[p.ID].last = nil // the history has shrunk, and must be measured again
	}
	offset := done.From
	for _, shared := range done.Affected {
		ch := c.Channel(done.Partition.ID, shared.ID)
		if c.Work++; !ch.leads || ch.pending.isDone(offset) {
			continue
		}
		switch it := ch.itemAt(offset); {
		case it == nil:
			c.Work.Add(len(ch.deferred) / comparisonsPerWork)
			ch.deferred.remove(offset)
			c.setDue(ch)
		case it.state == itemDying:
		case it.state == itemReady:
			ch.ready.Remove(it)
		case it.framed:
			c.endFlight(it)
		default:
			cn := it.holder
			c.TakeBackUnsent(cn, 0)
			ch.ready.Remove(it)
		}
		delete(ch.Items, offset)
		ch.pending.forget(offset)
		ch.done++
		c.Wake(ch)
	}
}

// comparisonsPerWork is the number of deferred messages whose search counts as one unit of
// Work.
const comparisonsPerWork = 256

// Sought handles an applied state.Seek. Delivery starts again at the channel's new position.
func (c *Delivery) Sought(now step.Time, done state.Applied) {
	for _, shared := range done.Affected {
		if ch := c.Channel(done.Partition.ID, shared.ID); ch.leads {
			c.restartDelivery(now, ch)
			c.Wake(ch)
		}
	}
}
