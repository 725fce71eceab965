package delivery

import (
	"maps"
	"math"
	"slices"

	"pestle/broker/consensus"
	"pestle/broker/index"
	"pestle/broker/replica"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Channel is this node's part of a channel: who consumes it here and, while
// the node leads its group, what is being delivered. That follows from the
// replicated state and the connections, and is built anew whenever the node gains the lead.
type Channel struct {
	core      *Delivery
	State     *state.Channel
	part      *state.Partition
	group     uint32
	leads     bool             // the node delivers; all that follows, but for the consumers, is meaningless else
	cursor    uint64           // every message below it was delivered once, or waits in a heap, or is finished
	recovered uint64           // messages below it were delivered before the node led, if they were eligible then
	Items     map[uint64]*item // by offset: in flight, or ready and not in the order of the log
	ready     step.Heap[*item] // may be delivered
	deferred  deferredHeap     // become items when they are due
	unparked  state.Span       // what was published with a delay has no place yet in these offsets, see parkSome
	due       step.Deadline    // of the first deferred one
	retry     step.Deadline    // set: a body could not be read, and nothing is delivered until then
	locating  bool             // nor while the page of the next message is read
	inFlight  int64
	done      int64 // messages finished, also those that the ledger does not say yet

	consumers []*Consumer
	turn      int // whose turn it is
	awake     bool
	Leaving   uint32        // the join of an ephemeral channel that this node has proposed to end; 0: none
	empty     step.Deadline // when it is looked whether an ephemeral channel has clients here

	pending ledgerPending

	requeues int64
	timeouts int64
}

// OpenChannels gives every channel of a partition its node's part.
func (c *Delivery) OpenChannels(now step.Time, p *state.Partition) {
	for _, shared := range p.Channels {
		if c.Channels[shared.ID] == nil {
			c.openChannel(now, shared, p)
		}
	}
}

func (c *Delivery) openChannel(now step.Time, shared *state.Channel, p *state.Partition) {
	ch := &Channel{core: c, State: shared, part: p, group: c.GroupOf(p)}
	c.Channels[shared.ID] = ch
	c.awaitClients(ch)
	if c.consensus.Replica(ch.group).Leads {
		c.startDelivery(now, ch)
		c.parkSome(now)
	}
}

// startDelivery begins when the node leads: what the state says is unfinished waits for
// its delivery. parkSome must follow.
func (c *Delivery) startDelivery(now step.Time, ch *Channel) {
	shared := ch.State
	ch.leads = true
	ch.cursor, ch.recovered = shared.Floor(), shared.Watermark
	ch.Items, ch.done = map[uint64]*item{}, shared.Finished.Count()
	ch.pending = newLedgerPending(shared.Watermark)
	for _, o := range slices.Sorted(maps.Keys(shared.Due)) {
		c.park(now, ch, o, shared.Due[o])
	}
	ch.unparked = state.Span{Lo: ch.cursor, Hi: ch.part.End()}
	c.unparked = append(c.unparked, ch)
}

// stopDelivery ends when it leads no longer. What is in flight is for the next leader to
// deliver again, so its consumers' connections are closed: none of them takes
// for finished what this node can no longer write down.
func (c *Delivery) stopDelivery(ch *Channel, fx *step.Effects) {
	if ch == nil || !ch.leads {
		return
	}
	ch.leads = false
	for _, cn := range slices.Clone(ch.consumers) {
		fx.Point(step.PointConsumerSentAway)
		cn.Client.HangUp(fx)
	}
	c.cancelDelivery(ch)
	ch.Items, ch.ready, ch.deferred, ch.pending = nil, step.Heap[*item]{}, nil, ledgerPending{}
}

func (c *Delivery) cancelDelivery(ch *Channel) {
	ch.unparked = state.Span{}
	c.Deadlines.Cancel(&ch.due)
	c.Deadlines.Cancel(&ch.retry)
	c.Deadlines.Cancel(&ch.pending.timer)
}

// DropChannels forgets the channels that the partition no longer has.
func (c *Delivery) DropChannels(p *state.Partition, fx *step.Effects) {
	for _, id := range slices.Sorted(maps.Keys(c.Channels)) {
		if ch := c.Channels[id]; ch.part == p && p.Channel(id) == nil {
			c.dropChannel(ch, fx)
		}
	}
}

// dropChannel forgets a channel, and sends away who still waits for it here.
func (c *Delivery) dropChannel(ch *Channel, fx *step.Effects) {
	for _, cn := range slices.Clone(ch.consumers) {
		cn.Client.HangUp(fx)
	}
	c.cancelDelivery(ch)
	c.Deadlines.Cancel(&ch.empty)
	delete(c.Channels, ch.State.ID)
}

// park lets a message that is not delivered in the order of the log wait for a
// log time of its own.
func (c *Delivery) park(now step.Time, ch *Channel, offset uint64, eligible int64) {
	c.enqueue(now, ch, offset, eligible, ch.deliveredBefore(offset))
}

// parkFrom parks what was published with a delay, from an offset on.
func (c *Delivery) parkFrom(now step.Time, ch *Channel, from uint64) {
	c.parkIn(now, ch, &state.Span{Lo: from, Hi: ch.part.End()}, math.MaxInt)
}

// parkIn parks so many of the messages in a span that were published with a delay, and
// returns how many more it could have. The span is what is left.
func (c *Delivery) parkIn(now step.Time, ch *Channel, in *state.Span, most int) int {
	ch.part.Messages.Deferred(in.Lo, func(m index.Message) bool {
		if m.Offset >= in.Hi || most == 0 {
			return false
		}
		if _, requeued := ch.State.Due[m.Offset]; !requeued && ch.State.Unfinished(m.Offset) {
			c.park(now, ch, m.Offset, m.Due)
		}
		if ch.State.Finished.Next(ch.cursor) == m.Offset {
			ch.cursor = m.Offset + 1 // else it would have to pass them one by one, and at once
		}
		in.Lo = m.Offset + 1
		most--
		return true
	})
	return most
}

// parkedAtOnce takes a few milliseconds.
const parkedAtOnce = 10_000

// parkSome parks the next messages of the channels whose delivery begins, and those that
// follow soon. There may be millions, and to park them all at once would take a new leader
// so long that it loses the lead again. Until all of a channel are parked it delivers
// nothing, since one of them may be the next.
func (c *Delivery) parkSome(now step.Time) {
	for most := parkedAtOnce; len(c.unparked) > 0; c.unparked = c.unparked[1:] {
		ch := c.unparked[0]
		if most = c.parkIn(now, ch, &ch.unparked, most); most == 0 {
			c.Deadlines.Set(&c.parking, now.Mono+1, parkTimer{c})
			return
		}
		ch.unparked = state.Span{}
		c.Wake(ch)
	}
	c.unparked = nil
}

// parkTimer is due when the next messages are to be parked.
type parkTimer struct{ c *Delivery }

func (t parkTimer) Expire(now step.Time, _ *step.Effects) { t.c.parkSome(now) }

// deliveredBefore is how often a message was delivered before the node's last
// start, as far as the ledger says.
func (ch *Channel) deliveredBefore(offset uint64) uint16 {
	if n, ok := ch.State.Attempts[offset]; ok {
		return n
	}
	if _, requeued := ch.State.Due[offset]; requeued {
		return 1
	}
	if m, _ := ch.part.Messages.At(offset); offset >= ch.recovered || m.Due != 0 {
		return 0 // see noteDelivery
	}
	return 1
}

// enqueue puts a message where it waits for its delivery.
func (c *Delivery) enqueue(now step.Time, ch *Channel, offset uint64, eligible int64, attempts uint16) {
	if eligible > c.clock(ch).At(now) {
		ch.deferred.push(newDeferred(eligible, offset, attempts))
		c.setDue(ch)
		return
	}
	it := &item{ch: ch, offset: offset, eligible: eligible, Attempts: attempts}
	ch.Items[offset] = it
	c.makeReady(it)
}

// setDue makes the channel's deadline that of its first deferred message.
func (c *Delivery) setDue(ch *Channel) {
	if len(ch.deferred) == 0 {
		c.Deadlines.Cancel(&ch.due)
		return
	}
	c.Deadlines.Set(&ch.due, c.clock(ch).MonoAt(ch.deferred[0].at), ch)
}

// clock is the log time of a channel's group.
func (c *Delivery) clock(ch *Channel) replica.Clock { return c.consensus.Replicas[ch.group].Clock }

// Expire is called when the first deferred message is due.
func (ch *Channel) Expire(now step.Time, fx *step.Effects) {
	c := ch.core
	for len(ch.deferred) > 0 && ch.deferred[0].at <= c.clock(ch).At(now) {
		x := ch.deferred.pop()
		if m, _ := ch.part.Messages.At(x.offset()); x.at == m.Due {
			fx.Point(step.PointDeferralDue)
		} else {
			fx.Point(step.PointRequeueDue)
		}
		c.enqueue(now, ch, x.offset(), x.at, x.attempts())
	}
	c.setDue(ch)
}

func (ch *Channel) removeConsumer(cn *Consumer) {
	for i, other := range ch.consumers {
		if other == cn {
			ch.consumers = append(ch.consumers[:i], ch.consumers[i+1:]...)
			if ch.turn > i {
				ch.turn--
			}
			return
		}
	}
}

// Wake notes that a channel may have something to deliver.
func (c *Delivery) Wake(ch *Channel) {
	if ch != nil && !ch.awake {
		ch.awake = true
		c.awake = append(c.awake, ch)
	}
}

// Run delivers what can be delivered.
func (c *Delivery) Run(now step.Time, fx *step.Effects) {
	for i := 0; i < len(c.awake); i++ { // it may grow meanwhile
		ch := c.awake[i]
		ch.awake = false
		for c.Stopping == step.Serving && ch.leads && !ch.State.Paused && !ch.isHeldUp() && ch.isParked() {
			cn := c.nextConsumer(ch)
			if cn == nil {
				break
			}
			it := ch.take(fx)
			if it == nil {
				break
			}
			ch.turn++
			c.deliver(now, it, cn, fx)
		}
	}
	clear(c.awake)
	c.awake = c.awake[:0]
}

// isHeldUp reports that the channel waits for the disk, or for another node.
func (ch *Channel) isHeldUp() bool { return ch.retry.IsSet() || ch.locating }

// isParked reports that all messages of the channel have their place.
func (ch *Channel) isParked() bool { return ch.unparked == state.Span{} }

// nextConsumer returns the next connection that may get a message, in turn,
// nil when none may.
func (c *Delivery) nextConsumer(ch *Channel) *Consumer {
	for range ch.consumers {
		if ch.turn >= len(ch.consumers) {
			ch.turn = 0
		}
		if cn := ch.consumers[ch.turn]; cn.hasCredit() {
			return cn
		}
		ch.turn++
	}
	return nil
}

// take returns the message to deliver next: the one that was eligible first,
// and of those the one that was published first. It is nil when there is none, or
// a page has to be read first.
func (ch *Channel) take(fx *step.Effects) *item {
	m, waits := ch.atCursor()
	for ch.ready.Len() > 0 {
		it := ch.ready.Top()
		top := it.message()
		if top.Corrupt {
			delete(ch.Items, ch.ready.Pop().offset)
			continue
		}
		if ch.locates(top, fx) || ch.locates(m, fx) {
			return nil
		}
		if !waits || it.eligible < m.LogTime || it.eligible == m.LogTime && it.offset < m.Offset {
			return ch.ready.Pop()
		}
		break
	}
	if !waits || ch.locates(m, fx) {
		return nil
	}
	it := &item{ch: ch, offset: m.Offset, eligible: m.LogTime, Attempts: ch.deliveredBefore(m.Offset)}
	ch.Items[m.Offset] = it
	ch.cursor++
	return it
}

// locates reads the page of a message, if that is needed, and reports whether it is.
func (ch *Channel) locates(m index.Message, fx *step.Effects) bool {
	if m.Unread == nil {
		return false
	}
	c, offset := ch.core, m.Offset
	ch.locating = true
	c.writer.LoadPage(m.Unread, fx, func(fx *step.Effects) {
		if ch.locating = false; !ch.leads || c.Channels[ch.State.ID] != ch {
			return
		}
		c.Wake(ch)
		if m, _ := ch.part.Messages.At(offset); m.Unread != nil {
			c.consensus.StartRepair(ch.group, ch.part.ID, m, false, fx)
			c.Deadlines.Set(&ch.retry, c.Now.Mono+readRetry, retryTimer{c, ch})
		}
	})
	return true
}

// apart reports that the order of the log does not decide when a message is
// delivered.
func (ch *Channel) apart(m index.Message) bool {
	_, requeued := ch.State.Due[m.Offset]
	return requeued || m.Due != 0 || ch.Items[m.Offset] != nil
}

// atCursor moves the cursor to the next message that the order of the log
// decides about, and returns it; false when there is none.
func (ch *Channel) atCursor() (index.Message, bool) {
	for {
		// A new leader begins at the first message that is not finished. Millions behind it may
		// be: to look at each would take it so long that it loses the lead again.
		ch.cursor = ch.State.Finished.Next(ch.cursor)
		if ch.cursor >= ch.part.End() {
			return index.Message{}, false
		}
		if m, stored := ch.part.Messages.At(ch.cursor); stored && !m.Corrupt && !ch.apart(m) {
			return m, true
		}
		ch.cursor++
	}
}

// Published does this node's part of a publish: its messages wait in every
// channel, and it is acknowledged.
func (c *Delivery) Published(now step.Time, done state.Applied, o consensus.Outcome, fx *step.Effects) {
	p := done.Partition
	if p == nil {
		for _, w := range o.Waiting {
			w.Failed("the topic was deleted meanwhile", fx)
		}
		return
	}
	first, _ := p.Messages.At(done.From)
	deferred := first.Due != 0
	for _, shared := range p.Channels {
		ch := c.Channels[shared.ID]
		if !ch.leads {
			continue
		}
		if deferred {
			c.parkFrom(now, ch, done.From)
		}
		c.Wake(ch)
	}
	o.Answer(fx)
}

// Controlled does this node's part of a control entry.
func (c *Delivery) Controlled(now step.Time, done state.Applied, o consensus.Outcome, fx *step.Effects) {
	e, err := state.DecodeControl(o.Payload)
	if err != nil {
		panic("delivery: " + err.Error()) // it was applied a moment ago
	}
	if p := done.Partition; p != nil {
		c.DropChannels(p, fx)
		for _, shared := range p.Channels {
			ch := c.Channels[shared.ID]
			if !ch.leads || e.Channel != 0 && e.Channel != shared.ID {
				continue
			}
			switch {
			case e.Verb == state.ControlEmpty && e.Channel != 0:
				c.deliverAnew(now, ch)
			case e.Verb == state.ControlEmpty:
				ch.done += int64(p.End() - done.From)
			case e.Verb == state.ControlResume && e.Channel == 0:
				c.parkFrom(now, ch, done.From)
			}
			c.Wake(ch)
		}
	}
	o.Answer(fx)
}

// deliverAnew begins the delivery of a channel again. Its consumers stay, and
// have nothing in flight.
func (c *Delivery) deliverAnew(now step.Time, ch *Channel) {
	for _, cn := range ch.consumers {
		c.TakeBackUnsent(cn, 0)
		for cn.first != nil {
			c.endFlight(cn.first)
		}
	}
	c.cancelDelivery(ch)
	ch.ready, ch.deferred = step.Heap[*item]{}, nil
	c.startDelivery(now, ch)
	c.parkSome(now)
}

// Stats counts the channel.
func (ch *Channel) Stats() step.ChannelStats {
	all, done := int64(ch.part.End()-ch.State.Start), ch.done
	if !ch.leads {
		done = ch.State.Finished.Count()
	}
	s := step.ChannelStats{
		Name:          ch.State.Name,
		Paused:        ch.State.Paused,
		InFlight:      ch.inFlight,
		Deferred:      int64(len(ch.deferred)),
		MessageCount:  all,
		RequeueCount:  ch.requeues,
		TimeoutCount:  ch.timeouts,
		FinishedBelow: int64(ch.State.Floor()),
	}
	s.Depth = all - done - s.InFlight - s.Deferred
	if s.Depth < 0 {
		panic("delivery: a channel has more in flight, deferred and finished than it got")
	}
	for _, cn := range ch.consumers {
		s.Clients = append(s.Clients, cn.Client.Stats())
	}
	return s
}

// overdue reports that a deferred message is due, at a log time, and not ready.
func (ch *Channel) overdue(now int64) bool {
	return len(ch.deferred) > 0 && ch.deferred[0].at+step.Millisecond <= now
}

// waits reports that a message is ready for whoever has credit.
func (ch *Channel) waits() bool {
	if ch.ready.Len() > 0 && !ch.ready.Top().message().Corrupt {
		return true
	}
	for o := ch.cursor; o < ch.part.End(); o++ {
		if m, stored := ch.part.Messages.At(o); stored && !m.Corrupt && !ch.apart(m) && ch.State.Unfinished(o) {
			return true
		}
	}
	return false
}
