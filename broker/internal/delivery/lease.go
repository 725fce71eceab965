package delivery

import (
	"fmt"
	"math"
	"slices"

	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// readRetry is the delay before a failed read of a body is retried. The channel delivers no
// other message meanwhile, to preserve the order.
const readRetry = 1000 * step.Millisecond

// readTries is the number of consecutive failed reads after which a body is considered
// corrupt. A read that has failed for a quarter of an hour is unlikely ever to succeed, and
// it blocks all later messages.
const readTries = 900

// itemState says whether an item is ready for delivery or in flight.
type itemState uint8

const (
	itemReady itemState = iota
	itemInFlight
	itemDying // the message has used up its attempts and waits to become a dead letter
)

// item tracks a message that the channel's cursor no longer covers: the message is in
// flight, has returned from a consumer, or was deferred and is now due. A message that is
// still waiting in the log or in the deferred heap has no item, and neither has a dormant one.
type item struct {
	ch        *Channel
	offset    uint64
	eligible  int64  // when the message became deliverable, on the group's clock; earlier messages are delivered first
	Attempts  uint16 // number of deliveries so far; saturates at state.MaxAttempts
	state     itemState
	abandoned bool // a consumer has disconnected while it held the message
	again     bool // the item is among the redeliveries of the ready queue
	moving    bool // the entry that makes the message a dead letter is proposed
	index     int  // position in the ready heap

	// A copy of the message's index entry, because its index page may be evicted at any
	// time.
	where     journal.Position
	logTime   int64
	size, sum uint32

	// The following fields describe the current delivery. It starts when a consumer is
	// chosen, but the message timeout (lease) starts only when the message is passed to
	// that consumer's connection.
	holder     *Consumer // consumer that has the message in flight, or had it when the lease expired
	next, prev *item     // links in the holder's list of in-flight messages
	alone      bool      // the consumer holds no other message, because this one is a suspect
	excused    bool      // the consumer has gone, but perhaps because of another message
	framed     bool      // the message was passed to the consumer's connection
	uncounted  bool      // the message waits in the outbox, so the ledger does not count this attempt yet
	queued     int64     // bytes that the message adds to Consumer.queued while it is in the outbox
	reading    uint64
	from       journal.Position // journal position of the outstanding read of the body
	failed     uint16           // number of consecutive failed reads of the body
	body       []byte           // the body while the message is in the outbox; nil until it has been read
	started    int64            // monotonic time when the lease started
	lease      step.Deadline
}

// undated is the value of item.eligible until the index page with the message's timestamp is read. It
// brings the item to the front, where Channel.take reads the page.
const undated = -1

func (it *item) Before(o *item) bool {
	return it.eligible < o.eligible || it.eligible == o.eligible && it.offset < o.offset
}

func (it *item) Place() *int { return &it.index }

func (it *item) message() index.Message {
	m, stored := it.ch.part.Messages.At(it.offset)
	if !stored {
		panic(fmt.Sprintf("delivery: message %d of partition %d was discarded before channel %q finished it", it.offset, it.ch.part.ID, it.ch.State.Name))
	}
	if m.Unread == nil {
		it.where, it.logTime, it.size, it.sum = m.Where, m.LogTime, m.Size, m.Sum
	} else if m.Where.File == it.where.File {
		m.Where, m.LogTime, m.Size, m.Sum, m.Unread = it.where, it.logTime, it.size, it.sum, nil
	}
	return m
}

// deliver marks an item as in flight to a consumer, and sends it as soon as its body is in
// memory.
func (c *Delivery) deliver(now step.Time, it *item, cn *Consumer, fx *step.Effects) {
	c.witness(step.FactAssigned, it, cn, 0)
	ch, m := it.ch, it.message()
	if it.Attempts < state.MaxAttempts {
		it.Attempts++
	}
	it.state, it.holder, it.framed = itemInFlight, cn, false
	it.alone, it.excused = it.isSuspect() && cn.takesSuspect(), false
	c.inFlight++
	ch.inFlight++
	cn.InFlight++
	if cn.InFlight > cn.Ready {
		panic(fmt.Sprintf("delivery: %d messages in flight to a client whose RDY is %d", cn.InFlight, cn.Ready))
	}
	cn.hold(it)
	cn.outbox = append(cn.outbox, it)
	it.queued = int64(m.Size) + int64(nsq.MessageFrame)
	cn.addQueued(it.queued)
	isReference := m.Body == nil && cn.TakesReferences && !m.IsPlaceholder()
	needsRead := m.Body == nil && !isReference
	it.uncounted = (needsRead || len(cn.outbox) > 1) && c.correctsAttempts(ch)
	c.noteDelivery(now, it, m.Due)
	switch {
	case needsRead:
		it.body = nil
		c.readBody(it, fx)
	case isReference:
		it.body = []byte{}
	default:
		it.body = c.writer.OwnBody(&ch.part.Messages, it.offset)
	}
	c.flushOutbox(now, cn, fx)
}

// readBody starts reading an item's body from the journal.
func (c *Delivery) readBody(it *item, fx *step.Effects) {
	m := it.message()
	it.reading, it.from = c.Token(), m.Where
	c.reads[it.reading] = it
	c.startRead(m, it.reading, fx)
}

// flushOutbox passes messages from the consumer's outbox to its session and starts their
// leases. To preserve the order, it stops at the first message whose body is still being
// read.
func (c *Delivery) flushOutbox(now step.Time, cn *Consumer, fx *step.Effects) {
	c.expireInOutbox(now, cn)
	n := 0
	for _, it := range cn.outbox {
		if it.body == nil {
			break
		}
		if it.Attempts == 1 {
			fx.Point(step.PointDelivery)
		} else {
			fx.Point(step.PointRedelivery)
		}
		cn.Client.Message(it.logTime, it.reportedAttempts(), it.id(), it.body, it.sum)
		cn.addQueued(-it.queued)
		cn.Framed += it.queued
		cn.Delivered++
		c.witness(step.FactSent, it, cn, 0)
		it.framed, it.body, it.started = true, nil, now.Mono
		if it.uncounted {
			c.correctAttempts(it)
		}
		c.Deadlines.After(&it.lease, now, cn.Client.Timeout(), it)
		n++
	}
	rest := copy(cn.outbox, cn.outbox[n:])
	clear(cn.outbox[rest:])
	cn.outbox = cn.outbox[:rest]
}

// id returns the message's ID: the low 20 bits of its partition's ID and 44 bits of offset.
func (it *item) id() nsq.MessageID {
	return nsq.ID(uint64(it.ch.part.ID)<<44 | it.offset)
}

// bodyRead continues a delivery after the read of its body from the journal has ended. The body is
// nil if the read failed or returned something else.
func (c *Delivery) bodyRead(now step.Time, it *item, body []byte, ev step.Event, fx *step.Effects) {
	delete(c.reads, it.reading)
	it.reading = 0
	cn, m := it.holder, it.message()
	switch {
	case m.Body != nil: // another node sent the body during the read
		it.body, it.failed = m.Body, 0
	case m.Unread != nil: // the message was moved during the read, and its new index page is not in memory
		c.TakeBackUnsent(cn, 0)
	case body == nil && m.Where != it.from:
		c.readBody(it, fx) // the message was moved during the read, and its old file may have been recycled
	case body == nil && c.consensus.StartRepair(it.ch.group, it.ch.part.ID, m, it.failed >= readTries, fx):
		it.failed = min(it.failed+1, readTries)
		fx.Error("cannot read a message from the journal; fetching it from another node", it.logAttrs(m)...)
		c.TakeBackUnsent(cn, 0)
		c.Deadlines.Set(&it.ch.retry, now.Mono+readRetry, retryTimer{c, it.ch})
	case ev.Failed && it.failed < readTries:
		it.failed++
		fx.Error("cannot read a message from the journal; retrying in one second", it.logAttrs(m, step.String("error", ev.Text))...)
		c.TakeBackUnsent(cn, 0)
		c.Deadlines.Set(&it.ch.retry, now.Mono+readRetry, retryTimer{c, it.ch})
	case body == nil:
		fx.Error("a message is damaged in the journal and will not be delivered", it.logAttrs(m, step.Advice("it still counts toward the channel's depth; continue without the message, or start a new broker from a backup with pestle broker restore"))...)
		m.Corrupt = true
		c.writer.Replace(&it.ch.part.Messages, m)
		c.undeliver(it)
		delete(it.ch.Items, it.offset)
	default:
		fx.Point(step.PointReadBack)
		it.body, it.failed = body, 0
	}
	c.flushOutbox(now, cn, fx)
	c.Wake(it.ch)
}

// logAttrs returns log attributes that identify the message m and locate it in the journal,
// followed by any extra attributes.
func (it *item) logAttrs(m index.Message, more ...step.Attr) []step.Attr {
	return append([]step.Attr{
		step.String("message_id", it.id().String()), step.Int("file", m.Where.File), step.Int("offset", m.Where.Offset), step.Int("bytes", m.Size),
	}, more...)
}

// retryTimer fires when a channel should retry a failed read, or continue work that was
// split across event loop steps.
type retryTimer struct {
	c  *Delivery
	ch *Channel
}

func (t retryTimer) Expire(_ step.Time, _ *step.Effects) { t.c.Wake(t.ch) }

// endFlight removes an item from its consumer's in-flight list and cancels its lease.
func (c *Delivery) endFlight(it *item) {
	it.holder.release(it)
	it.holder.InFlight--
	it.ch.inFlight--
	c.inFlight--
	c.Deadlines.Cancel(&it.lease)
	c.Resume(it.holder)
	c.Work++
}

// undeliver cancels a delivery that has not reached the consumer's session. The delivery
// does not count as an attempt.
func (c *Delivery) undeliver(it *item) {
	cn := it.holder
	if it.framed {
		panic("delivery: cannot cancel a delivery that was already passed to the client")
	}
	if it.reading != 0 {
		delete(c.reads, it.reading)
		it.reading = 0
	}
	it.body = nil
	for i, other := range slices.Backward(cn.outbox) {
		if other == it {
			cn.outbox = append(cn.outbox[:i], cn.outbox[i+1:]...)
			break
		}
	}
	cn.addQueued(-it.queued)
	c.endFlight(it)
	it.holder = nil
	if it.Attempts < state.MaxAttempts {
		it.Attempts--
	}
	c.correctAttempts(it)
	if it.Attempts == 0 {
		delete(it.ch.pending.due, it.offset)
	}
	c.witness(step.FactTakenBack, it, cn, 0)
}

// TakeBackUnsent requeues messages that were assigned to the consumer but not sent yet,
// newest first. It stops when the number in flight is within the given limit, or no unsent
// message is left.
func (c *Delivery) TakeBackUnsent(cn *Consumer, allowed int64) {
	for len(cn.outbox) > 0 && cn.InFlight > allowed {
		it := cn.outbox[len(cn.outbox)-1]
		c.undeliver(it)
		c.makeReady(it)
	}
}

// takeBackAllUnsent requeues the messages that wait for a read from the journal. It is called when
// the rules change under which they were assigned to the channel's consumers.
func (c *Delivery) takeBackAllUnsent(ch *Channel) {
	c.Work.Add(len(ch.consumers))
	for _, cn := range ch.consumers {
		c.TakeBackUnsent(cn, 0)
	}
}

// requeueInPlace requeues an in-flight message whose consumer has gone or wants no messages. The message
// keeps its eligibility time, so it precedes messages that became eligible later.
func (c *Delivery) requeueInPlace(it *item) {
	c.witness(step.FactReturned, it, it.holder, 0)
	c.endFlight(it)
	it.holder = nil
	c.makeReady(it)
}

func (c *Delivery) makeReady(it *item) {
	it.state = itemReady
	it.keepOrder()
	if it.isSuspect() {
		it.eligible = 0
	}
	it.ch.ready.Push(it)
	c.Wake(it.ch)
}

// Expire requeues the message when its lease expires. The previous holder can still finish the
// message until it is delivered again.
func (it *item) Expire(now step.Time, fx *step.Effects) {
	c := it.ch.core
	c.witness(step.FactTimedOut, it, it.holder, 0)
	fx.Point(step.PointLeaseExpired)
	it.holder.TimedOut(it.holder.Ready)
	c.endFlight(it)
	it.ch.timeouts++
	c.barHolder(it)
	if it.excused {
		it.excused = false
	} else if it.ch.Policy.IsSet() {
		c.retryIn(now, it, c.countFailure(now, it, failedTimeout, 0))
		return
	}
	it.eligible = c.clock(it.ch).At(now)
	c.makeReady(it)
}

// heldBy returns the item with the given message ID if cn was the last consumer to receive
// it, and nil otherwise.
func (c *Delivery) heldBy(cn *Consumer, id nsq.MessageID) *item {
	position, ok := id.Position()
	if !ok || cn.Channel == nil || position>>44 != uint64(cn.Channel.part.ID&state.MaxPartition) {
		return nil
	}
	it := cn.Channel.Items[position&(state.MaxOffset-1)]
	if it == nil || it.holder != cn || !it.framed {
		return nil
	}
	return it
}

// Finish handles FIN: it marks a message as finished on the consumer's channel, and reports
// whether the consumer held the message. An expired lease is accepted unless the message
// has since gone to another consumer.
func (c *Delivery) Finish(now step.Time, cn *Consumer, id nsq.MessageID) bool {
	c.liftBar(cn)
	it := c.heldBy(cn, id)
	if it == nil {
		it = c.reclaim(cn, id)
	}
	if it == nil {
		c.witnessAnswer(step.FactRefused, cn, id, step.Answer{Action: step.Finish})
		return false
	}
	if it.state == itemInFlight {
		cn.Answered(cn.Ready, now.Mono-it.started)
		c.endFlight(it)
	} else {
		it.ch.ready.Remove(it)
	}
	delete(it.ch.Items, it.offset)
	it.ch.done++
	cn.Finished++
	c.witness(step.FactFinished, it, cn, 0)
	c.noteFinished(now, it)
	c.noteLatency(now, it)
	return true
}

// Requeue handles REQ: it schedules a message for redelivery in delayMS milliseconds, or
// as the channel's policy says. It reports whether the message was in flight to the consumer.
func (c *Delivery) Requeue(now step.Time, cn *Consumer, id nsq.MessageID, delayMS int64) bool {
	return c.GiveBack(now, cn, id, step.Answer{Action: step.Retry, DelayMS: delayMS})
}

// retryIn schedules a message that has returned from its consumer for redelivery after a
// delay, in ns.
func (c *Delivery) retryIn(now step.Time, it *item, delay int64) {
	c.witness(step.FactRequeued, it, it.holder, delay)
	it.holder = nil
	delete(it.ch.Items, it.offset)
	at := c.clock(it.ch).At(now)
	it.eligible = at + min(delay, math.MaxInt64-at)
	c.enqueue(now, it.ch, it.offset, it.eligible, it.Attempts)
	c.noteRequeued(now, it)
}

// Extend handles TOUCH: it restarts the lease with the consumer's timeout, but limits the
// total lease to the maximum message timeout. It reports whether the message was in flight
// to the consumer.
func (c *Delivery) Extend(now step.Time, cn *Consumer, id nsq.MessageID) bool {
	it := c.heldBy(cn, id)
	if it == nil || it.state != itemInFlight {
		c.witnessAnswer(step.FactRefused, cn, id, step.Answer{Action: step.Extend})
		return false
	}
	c.witnessAnswer(step.FactAnswered, cn, id, step.Answer{Action: step.Extend})
	until := now.Mono + cn.Client.Timeout()
	longest := it.started + step.Nanos(c.Config.Limits.MaxMsgTimeoutMS)
	c.Deadlines.Set(&it.lease, min(until, longest), it)
	return true
}
