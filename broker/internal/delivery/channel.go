package delivery

import (
	"cmp"
	"math"
	"slices"

	"pestle/broker/index"
	"pestle/broker/internal/consensus"
	"pestle/broker/internal/guard"
	"pestle/broker/internal/replica"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Channel is the node-local state of a channel: its consumers on this node and, while the
// node leads the channel's group, the deliveries in progress. The delivery state is rebuilt
// from the replicated state and the connections whenever the node becomes the leader.
type Channel struct {
	core  *Delivery
	State *state.Channel
	part  *state.Partition
	group uint32
	// leads is true while this node is the leader and delivers the channel's messages.
	// Otherwise the following fields about delivery are meaningless, except for the list of
	// consumers.
	leads        bool
	cursor       uint64           // next offset to read in log order; earlier messages are delivered, finished or scheduled separately
	recovered    uint64           // offset below which earlier leaders had already delivered every message that was due
	Items        map[uint64]*item // messages that are in flight, or ready for delivery outside of log order, by offset
	ready        readyQueue       // messages that can be delivered now, outside of log order
	deferred     deferredHeap     // deferred and requeued messages that are not due yet
	unparked     state.Span       // offsets that a new leader has not yet scanned for deferred messages
	requeuedFrom uint64           // offset from which a new leader has not yet scheduled the requeued messages
	resume       step.Deadline    // set when long-running work was split across event loop steps; delivery is suspended until it fires
	due          step.Deadline    // fires when the first deferred message is due
	retry        step.Deadline    // set after a failed read; delivery is suspended until it fires
	locating     bool             // delivery is suspended while the next message's index page is read
	suspended    bool             // delivery is suspended until the other nodes have told a new leader what their consumers hold
	adopted      state.Offsets    // offsets that Adopt took ahead of the cursor or of parkRequeued
	inFlight     int64
	done         int64 // number of finished messages, including those whose finish is not replicated yet

	consumers []*Consumer          // in the order in which they subscribed
	absent    Consumer             // holds the messages that stay in flight after their consumer has disconnected
	turns     turnQueue            // the consumers that may be able to take a message, in round-robin order
	relayed   int                  // number of consumers whose messages are relayed
	siblings  map[uint64]*siblings // the consumers by Consumer.Name
	hunger    hunger
	order     order
	isolating bool // value of isolates when a consumer was last chosen
	awake     bool
	Leaving   uint32        // number of this node's registration on an ephemeral channel, once it has proposed to remove it; otherwise 0
	empty     step.Deadline // fires to check whether an ephemeral channel still has clients on this node

	pending   ledgerPending
	oldest    oldestMessage
	lifetimes lifetimes

	policyState

	requeues int64
	timeouts int64
	latency  latencyWindow
}

// OpenChannels creates the node-local state for each of the partition's channels that lacks
// it.
func (c *Delivery) OpenChannels(now step.Time, p *state.Partition) {
	c.Work.Add(1 + len(p.Channels))
	for _, shared := range p.Channels {
		if c.Channel(p.ID, shared.ID) == nil {
			c.OpenChannel(now, shared, p)
		}
	}
}

// OpenChannel creates the node-local state for a channel that was just opened.
func (c *Delivery) OpenChannel(now step.Time, shared *state.Channel, p *state.Partition) {
	ch := &Channel{core: c, State: shared, part: p, group: c.GroupOf(p)}
	c.Channels[ch.Key()] = ch
	ch.loadPolicy()
	c.awaitClients(ch)
	if c.consensus.Replica(ch.group).Leads {
		c.startDelivery(ch)
		c.parkSome(now)
	}
}

// startDelivery initializes a channel's delivery state when this node becomes the leader.
// Every message that is unfinished in the replicated state will be delivered. The caller
// must then call parkSome to schedule the deferred messages.
func (c *Delivery) startDelivery(ch *Channel) {
	c.Work++
	shared := ch.State
	ch.leads = true
	ch.cursor, ch.recovered = shared.Floor(), shared.Watermark
	ch.Items, ch.done = map[uint64]*item{}, shared.Finished.Count()
	ch.pending = newLedgerPending(shared.Watermark)
	ch.requeuedFrom, ch.adopted = ch.cursor, state.Offsets{}
	ch.unparked = state.Span{Lo: ch.cursor, Hi: ch.part.End()}
	c.unparked = append(c.unparked, ch)
	c.startRedrive(ch)
	c.witnessChannel(step.FactStarted, ch, nil)
}

// stopDelivery discards a channel's delivery state when this node loses leadership. The
// next leader will redeliver the messages in flight. Consumers that the relay has not taken
// over are disconnected, so that none believes it has finished a message when this node can
// no longer record that.
func (c *Delivery) stopDelivery(ch *Channel, fx *step.Effects) {
	if ch == nil || !ch.leads {
		return
	}
	ch.leads = false
	for _, cn := range slices.Clone(ch.consumers) {
		if cn.Passive {
			continue
		}
		fx.Point(step.PointConsumerSentAway)
		cn.Client.HangUp(fx)
	}
	c.cancelDelivery(ch)
	ch.Items, ch.ready, ch.deferred, ch.pending = nil, readyQueue{}, nil, ledgerPending{}
}

func (c *Delivery) cancelDelivery(ch *Channel) {
	c.witnessChannel(step.FactStopped, ch, nil)
	c.forgetAbandoned(ch)
	c.stopMoves(ch)
	c.endOrder(ch)
	c.stopRedrive(redriveKey{ch.group, ch.State.ID})
	ch.unparked = state.Span{}
	c.Deadlines.Cancel(&ch.due)
	c.Deadlines.Cancel(&ch.retry)
	c.Deadlines.Cancel(&ch.resume)
	c.Deadlines.Cancel(&ch.hunger.timer)
	ch.hunger.resting = false
	c.Deadlines.Cancel(&ch.pending.timer)
	delete(c.unwritten, ch.Key())
}

// DropChannels discards the node-local state of channels that were closed on a partition.
func (c *Delivery) DropChannels(p *state.Partition, closed []*state.Channel, fx *step.Effects) {
	c.Work.Add(len(closed))
	for _, shared := range closed {
		c.dropChannel(c.Channel(p.ID, shared.ID), fx)
	}
}

// dropChannel discards a channel's node-local state and disconnects its consumers.
func (c *Delivery) dropChannel(ch *Channel, fx *step.Effects) {
	for _, cn := range slices.Clone(ch.consumers) {
		cn.Client.HangUp(fx)
	}
	c.cancelDelivery(ch)
	c.Deadlines.Cancel(&ch.empty)
	ch.leads = false // it may still be awake, and Run must not set its timers again
	delete(c.Channels, ch.Key())
}

// park schedules a message for delivery at the given time on the group's clock, instead of
// in log order.
func (c *Delivery) park(now step.Time, ch *Channel, offset uint64, eligible int64) {
	c.enqueue(now, ch, offset, eligible, ch.deliveredBefore(offset))
}

// parkFrom schedules every message that was published with a delay, from the given offset
// on.
func (c *Delivery) parkFrom(now step.Time, ch *Channel, from uint64) {
	c.parkIn(now, ch, &state.Span{Lo: from, Hi: ch.part.End()}, math.MaxInt)
}

// parkIn schedules the messages in a range of offsets that were published with a delay. The
// last argument limits their number. It advances the range past them and returns the unused
// part of the limit.
func (c *Delivery) parkIn(now step.Time, ch *Channel, in *state.Span, most int) int {
	ch.part.Messages.Deferred(in.Lo, func(m index.Message) bool {
		if m.Offset >= in.Hi || most == 0 {
			return false
		}
		if c.Work++; !ch.State.Due.Has(m.Offset) && ch.State.Unfinished(m.Offset) {
			c.park(now, ch, m.Offset, m.Due)
		}
		if ch.State.Finished.Next(ch.cursor) == m.Offset {
			ch.cursor = m.Offset + 1 // advance the cursor now, so that it need not skip all deferred messages at once later
		}
		in.Lo = m.Offset + 1
		most--
		return true
	})
	return most
}

// parkRequeued schedules the next messages that have a due time in the replicated state.
// The last argument limits their number, and the result is the unused part of that limit.
// The channel delivers nothing until all are scheduled, so only adopted messages can get a
// due time between calls. Those are skipped, because their requeue has scheduled them.
func (c *Delivery) parkRequeued(now step.Time, ch *Channel, most int) int {
	if ch.isParked() {
		return most // nothing to schedule: delivery was stopped, or the channel was queued twice
	}
	for o, at := range ch.State.Due.From(ch.requeuedFrom) {
		if most == 0 {
			break
		}
		if !ch.wasAdopted(o) {
			c.park(now, ch, o, at)
		}
		ch.requeuedFrom = o + 1
		c.Work++
		most--
	}
	return most
}

// stepBudget is the number of messages that may be scheduled, made ready or skipped in one
// event loop step, on all channels together. That takes a few milliseconds.
const stepBudget = 10_000

// refill resets the limit on messages handled per event loop step, if a new step has begun.
func (c *Delivery) refill() {
	if c.budgetAt != c.Now.Mono {
		c.budgetAt, c.budget = c.Now.Mono, cmp.Or(c.Config.Thresholds.StepBudget, stepBudget)
	}
}

// minBatch is the number of messages that a channel may handle in one event loop step even
// if other channels have used up stepBudget.
const minBatch = 16

// mayContinue reports whether a channel may handle another message in this event loop step,
// given how many it has handled so far. If not, it suspends the channel's delivery until
// the next step, because the message that is next to deliver may not have been reached.
func (c *Delivery) mayContinue(ch *Channel, done int) bool {
	c.Work++
	if c.refill(); c.budget > 0 || done < c.minBatch() {
		c.budget = max(0, c.budget-1)
		return true
	}
	c.Config.Guards.Add(guard.StepBudget)
	c.Config.Guards.Add(guard.MinBatch)
	c.Deadlines.Set(&ch.resume, c.Now.Mono+1, retryTimer{c, ch})
	return false
}

// parkSome schedules the next batch of requeued and deferred messages for channels whose
// delivery is starting, and sets a timer for the following batch. There may be millions, and scheduling
// them all in one step would stall a new leader long enough to lose leadership. A channel
// delivers nothing until all its deferred messages are scheduled, because any of them may
// be the next to deliver.
func (c *Delivery) parkSome(now step.Time) {
	for c.refill(); len(c.unparked) > 0; c.unparked = c.unparked[1:] {
		ch := c.unparked[0]
		if c.budget = c.parkIn(now, ch, &ch.unparked, c.parkRequeued(now, ch, c.budget)); c.budget == 0 {
			c.Config.Guards.Add(guard.StepBudget)
			c.Deadlines.Set(&c.parking, now.Mono+1, parkTimer{c})
			return
		}
		ch.unparked = state.Span{}
		c.Wake(ch)
	}
	c.unparked = nil
}

// parkTimer fires when parkSome should schedule the next batch of deferred messages.
type parkTimer struct{ c *Delivery }

func (t parkTimer) Expire(now step.Time, _ *step.Effects) { t.c.parkSome(now) }

// deliveredBefore returns how many times a message was delivered before this node became
// the leader, according to the replicated state.
func (ch *Channel) deliveredBefore(offset uint64) uint16 {
	return ch.recordedAttempts(offset, ch.recovered)
}

// recordedAttempts returns a message's attempt count in the replicated state, given its watermark.
func (ch *Channel) recordedAttempts(offset, watermark uint64) uint16 {
	if n, ok := ch.State.Attempts.Get(offset); ok {
		return n
	}
	if ch.State.Due.Has(offset) {
		return 1
	}
	if m, _ := ch.part.Messages.At(offset); offset >= watermark || m.Due != 0 {
		return 0 // never delivered: delivering a deferred message would have recorded its due time in State.Due
	}
	return 1
}

// enqueue adds a message to the deferred heap if it is not eligible yet, and otherwise to
// the ready heap. A message that has used up its attempts goes to neither.
func (c *Delivery) enqueue(now step.Time, ch *Channel, offset uint64, eligible int64, attempts uint16) {
	if c.giveUp(ch, offset, attempts) {
		return
	}
	if eligible > c.clock(ch).At(now) {
		ch.deferred.push(newDeferred(eligible, offset, attempts))
		ch.noteRetry(offset, attempts)
		c.setDue(ch)
		return
	}
	if ch.addDormant(newDeferred(eligible, offset, attempts)) {
		c.Wake(ch)
		return
	}
	it := &item{ch: ch, offset: offset, eligible: eligible, Attempts: attempts}
	ch.Items[offset] = it
	c.makeReady(it)
}

// setDue sets the channel's due timer to the time of its first deferred message, or cancels
// the timer if there is none.
func (c *Delivery) setDue(ch *Channel) {
	if len(ch.deferred) == 0 {
		ch.deferred = nil
		c.Deadlines.Cancel(&ch.due)
		return
	}
	c.Deadlines.Set(&ch.due, c.clock(ch).MonoAt(ch.deferred[0].at), ch)
}

// clock returns the clock of the channel's Raft group, which times deferrals and requeues.
func (c *Delivery) clock(ch *Channel) replica.Clock { return c.consensus.Replicas[ch.group].Clock }

// Expire is called when the first deferred message is due.
func (ch *Channel) Expire(now step.Time, fx *step.Effects) {
	c := ch.core
	for done := 0; len(ch.deferred) > 0 && ch.deferred[0].at <= c.clock(ch).At(now); done++ {
		if !c.mayContinue(ch, done) {
			c.Deadlines.Set(&ch.due, now.Mono+1, ch)
			return
		}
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

// Wake marks a channel so that the next Run checks it for deliverable messages.
func (c *Delivery) Wake(ch *Channel) {
	if ch != nil && !ch.awake {
		ch.awake = true
		c.awake = append(c.awake, ch)
	}
}

// Run delivers messages on every woken channel until the channel runs out of messages or of
// ready consumers.
func (c *Delivery) Run(now step.Time, fx *step.Effects) {
	for i := 0; i < len(c.awake); i++ { // the loop body may append to c.awake
		if !c.spend() {
			c.postponeFrom(i)
			return
		}
		c.Progressed()
		ch := c.awake[i]
		c.settleOwner(ch)
		ch.awake = false
		c.Work++
		for c.Stopping == step.Serving && ch.leads && !ch.State.Paused && !ch.isHeldUp() && ch.isParked() {
			cn := c.nextConsumer(ch)
			if cn == nil {
				break
			}
			if !c.spend() {
				c.Wake(ch) // continue after the other channels
				break
			}
			it := c.takeUnexpired(now, ch, fx)
			if it == nil {
				break
			}
			ch.turns.serve(cn)
			c.deliver(now, it, cn, fx)
		}
		c.askForCredit(ch)
	}
	clear(c.awake)
	c.awake = c.awake[:0]
}

// isHeldUp reports whether delivery is suspended: for a disk read, for a message body from
// another node, or until the next event loop step.
func (ch *Channel) isHeldUp() bool {
	return ch.retry.IsSet() || ch.resume.IsSet() || ch.locating || ch.suspended || ch.pending.isFull()
}

// isParked reports whether all of the channel's deferred messages have been scheduled since
// this node became the leader.
func (ch *Channel) isParked() bool { return ch.unparked == state.Span{} }

// nextConsumer returns the consumer that has waited longest among those that can take a
// message, or nil if there is none. Consumers that cannot take one leave the queue until
// Resume puts them back.
func (c *Delivery) nextConsumer(ch *Channel) *Consumer {
	c.noteIsolation(ch)
	for cn := ch.turns.first; cn != nil; cn = ch.turns.first {
		switch c.Work++; {
		case !cn.hasCredit():
			ch.turns.remove(cn)
			ch.outOfCredit(cn)
		case !c.admits(ch, cn):
			c.setAside(ch, cn)
		default:
			return cn
		}
	}
	return nil
}

// take removes and returns the next message to deliver: the one that became eligible first,
// with ties broken by offset. It returns nil if there is no such message, if an index
// page must be read first, or if the search continues in the next step. With onlyAgain, it
// passes over the messages that have never been delivered.
func (ch *Channel) take(onlyAgain bool, fx *step.Effects) *item {
	m, waits := ch.atCursor(onlyAgain)
	if ch.resume.IsSet() {
		return nil
	}
	for it := ch.ready.next(onlyAgain); it != nil; it = ch.ready.next(onlyAgain) {
		top := it.message()
		if top.Corrupt {
			ch.ready.Remove(it)
			delete(ch.Items, it.offset)
			continue
		}
		if ch.loadPageIfNeeded(top, fx) || ch.loadPageIfNeeded(m, fx) {
			return nil
		}
		if it.eligible == undated {
			ch.ready.Remove(it)
			it.eligible = top.LogTime
			ch.ready.Push(it)
			continue
		}
		if !waits || it.eligible < m.LogTime || it.eligible == m.LogTime && it.offset < m.Offset {
			ch.ready.Remove(it)
			return it
		}
		break
	}
	if !waits || ch.loadPageIfNeeded(m, fx) {
		return nil
	}
	it := &item{ch: ch, offset: m.Offset, eligible: m.LogTime, Attempts: ch.deliveredBefore(m.Offset)}
	if m.IsPlaceholder() {
		it.eligible = 0 // its timestamp may be too late, and it must keep its place while it is repaired
	}
	ch.Items[m.Offset] = it
	ch.cursor++
	return it
}

// loadPageIfNeeded reports whether the message's index page is missing from memory. If so,
// it starts reading the page and suspends delivery until the read completes.
func (ch *Channel) loadPageIfNeeded(m index.Message, fx *step.Effects) bool {
	if m.Unread == nil {
		return false
	}
	c, offset := ch.core, m.Offset
	ch.locating = true
	c.writer.LoadPage(m.Unread, fx, func(fx *step.Effects) {
		if ch.locating = false; !ch.leads || c.Channels[ch.Key()] != ch {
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

// outOfLogOrder reports whether a message is scheduled separately from the cursor, because
// it is deferred, requeued, in flight or in the ready heap.
func (ch *Channel) outOfLogOrder(m index.Message) bool {
	return m.Due != 0 || ch.State.Due.Has(m.Offset) || ch.Items[m.Offset] != nil || ch.wasAdopted(m.Offset)
}

// atCursor advances the cursor to the next message that is delivered in log order, and
// returns that message. It returns false if there is none, or if the search was interrupted.
func (ch *Channel) atCursor(onlyAgain bool) (index.Message, bool) {
	if onlyAgain {
		return index.Message{}, false
	}
	for skipped := 0; ; skipped++ {
		// Skip finished messages a span at a time. A new leader starts at the first
		// unfinished message, and millions after it may be finished. Checking each of them
		// would stall the node long enough to lose leadership.
		ch.cursor = ch.State.Finished.Next(ch.cursor)
		if ch.cursor >= ch.part.End() || skipped > 0 && !ch.core.mayContinue(ch, skipped) {
			return index.Message{}, false
		}
		if m, stored := ch.part.Messages.At(ch.cursor); stored && !m.Corrupt && !ch.outOfLogOrder(m) {
			return m, true
		}
		ch.cursor++
	}
}

// Published handles an applied publish entry. It makes the new messages available to every
// channel and acknowledges the publish.
func (c *Delivery) Published(now step.Time, done state.Applied, o consensus.Outcome, fx *step.Effects) {
	p := done.Partition
	if p == nil {
		for _, w := range o.Waiting {
			w.Failed("the topic was deleted during the publish", fx)
		}
		return
	}
	if done.Full {
		for _, w := range o.Waiting {
			w.Failed("the topic has run out of message IDs; delete it and create it again", fx)
		}
		return
	}
	c.Work.Add(len(p.Channels))
	for _, shared := range p.Channels {
		ch := c.Channel(p.ID, shared.ID)
		if !ch.leads {
			continue
		}
		c.Work.Add(len(done.Reserved))
		for _, r := range done.Reserved {
			if r.Channel != shared.ID {
				ch.done += int64(r.Count)
			}
		}
		if done.Deferred {
			c.parkFrom(now, ch, done.From)
		}
		c.Wake(ch)
	}
	o.Answer(fx)
}

// SkippedOffsets counts the offsets that a restored partition has just skipped as finished.
func (c *Delivery) SkippedOffsets(done state.Applied) {
	c.Work.Add(len(done.Partition.Channels))
	for _, shared := range done.Partition.Channels {
		if ch := c.Channel(done.Partition.ID, shared.ID); ch.leads {
			ch.done += int64(done.Unused)
		}
	}
}

// Controlled updates the node-local channels after a Control entry was applied, and
// responds to the request.
func (c *Delivery) Controlled(now step.Time, done state.Applied, o consensus.Outcome, fx *step.Effects) {
	e, err := state.DecodeControl(o.Payload)
	if err != nil {
		panic("delivery: " + err.Error()) // unreachable: the same payload was just applied
	}
	if p := done.Partition; p != nil {
		c.DropChannels(p, done.Closed, fx)
		for _, shared := range c.targets(p, e.Channel) {
			ch := c.Channel(p.ID, shared.ID)
			if !ch.leads {
				continue
			}
			switch {
			case e.Verb == state.ControlPause && e.Channel != 0:
				c.takeBackAllUnsent(ch)
			case e.Verb == state.ControlEmpty && e.Channel != 0:
				c.restartDelivery(now, ch)
			case e.Verb == state.ControlEmpty:
				ch.done += p.Published(done.From, p.End())
			case e.Verb == state.ControlResume && e.Channel == 0:
				c.parkFrom(now, ch, done.From)
			}
			c.Wake(ch)
		}
	}
	if e.Partition == 0 && e.Channel != 0 {
		c.proposeLedgersOf(now, o.Group, e.Channel)
	}
	o.Answer(fx)
}

// targets returns the channels that a Control entry for the given channel ID affects.
func (c *Delivery) targets(p *state.Partition, id uint32) []*state.Channel {
	if id == 0 {
		c.Work.Add(len(p.Channels))
		return p.Channels
	}
	if shared := p.Channel(id); shared != nil {
		return []*state.Channel{shared}
	}
	return nil
}

// restartDelivery rebuilds a channel's delivery state from the replicated state. The
// consumers stay connected and have no messages in flight afterwards.
func (c *Delivery) restartDelivery(now step.Time, ch *Channel) {
	defer c.keepPace(c.redrivers[redriveKey{ch.group, ch.State.ID}])
	for _, cn := range ch.consumers {
		c.TakeBackUnsent(cn, 0)
		for cn.first != nil {
			c.endFlight(cn.first)
		}
		if cn.Relay != nil {
			cn.Relay.Dropped()
		}
	}
	c.cancelDelivery(ch)
	ch.ready, ch.deferred = readyQueue{}, nil
	c.startDelivery(ch)
	c.parkSome(now)
}

// Stats returns the statistics of the channel and its consumers.
func (ch *Channel) Stats() step.ChannelStats {
	all, done := ch.part.Extent(ch.State), ch.done
	if !ch.leads {
		done = ch.State.Finished.Count()
	}
	s := step.ChannelStats{
		Name:          ch.State.Name,
		Paused:        ch.State.Paused,
		InFlight:      ch.inFlight,
		Abandoned:     ch.absent.InFlight,
		Deferred:      int64(len(ch.deferred)),
		MessageCount:  ch.part.Published(ch.State.Start, ch.part.End()) - int64(ch.State.Bypassed),
		Owner:         ch.ownerStats(),
		PolicyStats:   ch.policyStats(),
		Latency:       ch.recentLatencies(),
		RequeueCount:  ch.requeues,
		TimeoutCount:  ch.timeouts,
		FinishedBelow: int64(ch.State.Floor()),
	}
	s.Depth = all - done - s.InFlight - s.Deferred
	if s.Depth < 0 {
		panic("delivery: a channel has more in-flight, deferred and finished messages than it received")
	}
	ch.addClients(&s)
	return s
}

// overdue reports whether a message has been due for at least a millisecond but is still in
// the deferred heap. It returns false while the channel is working through a backlog in
// several steps. The argument is the time on the group's clock.
func (ch *Channel) overdue(now int64) bool {
	return len(ch.deferred) > 0 && ch.deferred[0].at+step.Millisecond <= now && !ch.resume.IsSet()
}

// hasDeliverable reports whether the channel has a message that a ready consumer could
// receive now.
func (ch *Channel) hasDeliverable() bool {
	if it := ch.ready.next(ch.retryingTooMany()); it != nil && !it.message().Corrupt {
		return true
	}
	for o := ch.cursor; o < ch.part.End() && !ch.retryingTooMany(); o = ch.State.Finished.Next(o + 1) {
		if m, stored := ch.part.Messages.At(o); stored && !m.Corrupt && !ch.outOfLogOrder(m) && ch.State.Unfinished(o) {
			return true
		}
	}
	return false
}
