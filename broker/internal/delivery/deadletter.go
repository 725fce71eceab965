package delivery

import (
	"cmp"

	"pestle/broker/internal/guard"
	"pestle/broker/internal/proposal"
	"pestle/broker/internal/storage"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A message that has used up its attempts is "dying". It stays unfinished, and is not
// delivered again, until a state.DeadLetter entry has moved it. Whatever prevents the move,
// such as a full disk or a deleted dead-letter topic, therefore only delays it. A new leader
// finds the dying messages by their replicated failure counts.

const (
	maxMoves    = 128      // moves of one channel that may be in progress, which bounds the work of a step
	unknownSize = 16 << 10 // assumed size of a message whose index page is not in memory
	deathBytes  = 256      // approximate size of the headers that a dead letter gains
	moveRetry   = 250 * step.Millisecond
)

// mover moves the dying messages of a channel while this node leads it.
type mover struct {
	ch     *Channel
	queue  []*item        // dying messages whose move has not started, oldest first
	moving int            // moves in progress
	claim  proposal.Claim // request for the turn of the next move
	timer  step.Deadline
	warned bool // the log says that the moves are held up
}

// giveUp makes a message dying, and reports whether it did, if the message has used up its
// attempts or was rejected.
func (c *Delivery) giveUp(ch *Channel, offset uint64, attempts uint16) bool {
	if !ch.mustDie(ch.failureOf(offset)) {
		return false
	}
	it := &item{ch: ch, offset: offset, eligible: c.clock(ch).At(c.Now), Attempts: attempts, state: itemDying}
	ch.Items[offset] = it
	c.witness(step.FactDying, it, nil, 0)
	if ch.mover == nil {
		ch.mover = &mover{ch: ch}
		ch.mover.claim.Granted = ch.mover.takeTurn
	}
	ch.mover.queue = append(ch.mover.queue, it)
	ch.mover.wake()
	return true
}

// stopMoves abandons a channel's moves when its delivery stops or starts afresh.
func (c *Delivery) stopMoves(ch *Channel) {
	if ch.mover != nil {
		c.Deadlines.Cancel(&ch.mover.timer)
		c.consensus.Replica(ch.group).Proposed.CancelClaim(&ch.mover.claim)
		ch.mover = nil
	}
}

// wake makes the mover continue in the next event loop step.
func (m *mover) wake() {
	c := m.ch.core
	if len(m.queue) > 0 && !m.timer.IsSet() && !m.claim.IsWaiting() {
		c.Deadlines.Set(&m.timer, c.Now.Mono+1, m)
	}
}

// holdUp makes the mover try again later. A reason that is not empty is logged, unless the
// moves were already held up.
func (m *mover) holdUp(why string, fx *step.Effects) {
	ch, c := m.ch, m.ch.core
	c.Deadlines.Set(&m.timer, c.Now.Mono+moveRetry, m)
	if why != "" && !m.warned {
		m.warned = true
		fx.Warn("dead letters cannot be moved yet; they stay in their channel", step.String("topic", ch.part.Topic), step.String("channel", ch.State.Name), step.String("reason", why))
	}
}

// isBusy reports whether the moves in progress have reached their limit.
func (m *mover) isBusy() bool {
	c := m.ch.core
	return c.Config.Guards.AddIf(guard.MaxMoves, m.moving >= cmp.Or(c.Config.Thresholds.MaxMoves, maxMoves))
}

// Expire asks for the turn of the next move.
func (m *mover) Expire(_ step.Time, fx *step.Effects) {
	if !m.claim.IsWaiting() {
		m.advance(false, fx)
	}
}

func (m *mover) takeTurn(fx *step.Effects) { m.advance(true, fx) }

// advance starts the next move if the mover has a turn, and asks for the turn of the one after it.
func (m *mover) advance(hasTurn bool, fx *step.Effects) {
	ch, c := m.ch, m.ch.core
	for done := 0; len(m.queue) > 0 && !m.isBusy() && c.Stopping == step.Serving && !m.timer.IsSet(); done++ {
		it := m.queue[0]
		switch c.Work++; {
		case done == cmp.Or(c.Config.Thresholds.MaxMoves, maxMoves):
			m.wake()
			return
		case ch.Items[it.offset] != it: // the message was deleted
			c.Config.Guards.Add(guard.DyingMessageGone)
			m.queue = m.queue[1:]
		case !ch.mustDie(ch.failureOf(it.offset)): // the policy has changed
			c.Config.Guards.Add(guard.DyingMessageRevived)
			m.queue = m.queue[1:]
			c.revive(it)
		case c.consensus.Admits(ch.group, int(it.message().Size), false) == storage.Full:
			m.holdUp(c.consensus.FullText(), fx)
		case c.deadLetterTarget(ch) == nil:
			c.Config.Guards.Add(guard.DeadLetterTopicMissing)
			c.provideTarget(ch)
			m.holdUp("", fx)
		case !hasTurn:
			m.claim.Size = moveSize(it)
			c.consensus.Claim(state.Placement{Group: ch.group, Partition: ch.part.ID}, &m.claim)
			return
		default:
			hasTurn = false
			m.queue = m.queue[1:]
			m.start(it, fx)
		}
	}
	if len(m.queue) == 0 {
		m.queue = nil
	}
}

// move is the move of one dying message.
type move struct {
	mover *mover
	it    *item
	proposal.Share
}

// moveSize returns the expected size of the entry that moves a message.
func moveSize(it *item) int {
	if it.message().Unread != nil {
		return deathBytes + unknownSize
	}
	return deathBytes + int(it.message().Size)
}

// start reads a dying message and then proposes its move.
func (m *mover) start(it *item, fx *step.Effects) {
	ch := m.ch
	x := &move{mover: m, it: it}
	size := moveSize(it)
	m.moving++
	ch.core.consensus.Reserve(ch.group, size)
	f := &storage.Fetch{Group: ch.group, Partition: ch.part.ID, From: it.offset, UpTo: it.offset + 1, Most: 1}
	f.Done = func(fx *step.Effects) {
		ch.core.consensus.Release(ch.group, size)
		x.propose(f.Items, fx)
	}
	fx.Point(step.PointDeadLetterRead)
	ch.core.writer.Fetch(f, fx)
}

// isCurrent reports whether the channel still waits for the move.
func (x *move) isCurrent() bool {
	ch := x.it.ch
	return ch.mover == x.mover && ch.Items[x.it.offset] == x.it
}

// propose proposes the move, given the result of reading the message.
func (x *move) propose(read []state.Copy, fx *step.Effects) {
	it, ch, c := x.it, x.it.ch, x.it.ch.core
	if !x.isCurrent() {
		c.Config.Guards.Add(guard.MoveOutdated)
		x.end()
		return
	}
	if len(read) == 0 || read[0].Content == nil {
		c.consensus.StartRepair(ch.group, ch.part.ID, it.message(), false, fx)
		x.Failed("message "+it.id().String()+" cannot be read from the journal", fx)
		return
	}
	target, failed := c.deadLetterTarget(ch), ch.failureOf(it.offset)
	if target == nil || !ch.mustDie(failed) {
		x.Failed("", fx)
		return
	}
	m := read[0]
	death := state.Death{
		Origin: state.Origin{Topic: ch.part.Topic, Channel: ch.State.Name, ID: it.id()}, Reason: failed.reason.String(), Failures: failed.count,
		Published: m.LogTime, FirstFailed: failed.first, At: c.clock(ch).At(c.Now), Error: failed.text,
	}
	e := state.DeadLetter{Partition: ch.part.ID, Channel: ch.State.ID, Epoch: ch.State.Epoch, Offset: it.offset, Published: m.LogTime, Target: target.ID}
	e.Stored, e.Sum = state.Open(m.Content, m.Sum).Wrap(death.Headers()).Seal()

	// No later delivery progress entry may mention the message, which is finished by then.
	delete(ch.pending.attempts, it.offset)
	delete(ch.pending.due, it.offset)
	delete(ch.pending.failures.changed, it.offset)
	it.moving = true
	c.proposeAsLeader(ch, state.KindDeadLetter, e.Encode(), x)
	fx.Point(step.PointDeadLetterProposed)
}

// proposeAsLeader proposes an entry to the channel's group that is valid only while this
// node leads it.
func (c *Delivery) proposeAsLeader(ch *Channel, kind uint8, payload []byte, w proposal.Waiter) {
	c.consensus.Propose(proposal.Proposal{
		Group: ch.group, Kind: kind, Payload: payload, InTerm: c.consensus.Replicas[ch.group].Serving, Waiting: []proposal.Waiter{w},
	})
}

func (x *move) end() {
	m := x.mover
	m.moving--
	if m.ch.mover == m {
		m.wake()
	}
}

// Committed completes the move after its entry was applied.
func (x *move) Committed(fx *step.Effects) {
	it, ch := x.it, x.it.ch
	if x.isCurrent() && ch.State.Unfinished(it.offset) {
		x.Failed("the dead-letter topic was deleted or has run out of message IDs", fx)
		return
	}
	if x.isCurrent() {
		delete(ch.Items, it.offset)
		ch.pending.forget(it.offset)
		ch.done++
		x.mover.warned = false
		ch.core.Wake(ch)
	}
	x.end()
}

// Failed queues the message again. Its failures are replicated meanwhile, so that the next
// leader does not deliver it.
func (x *move) Failed(why string, fx *step.Effects) {
	if it, ch, c := x.it, x.it.ch, x.it.ch.core; x.isCurrent() {
		if recorded, _ := ch.State.Failures.Get(it.offset); recorded.Count != ch.failureOf(it.offset).count {
			ch.pending.failures.changed[it.offset] = struct{}{}
			c.noteAttempts(it)
			c.noteRequeued(c.Now, it)
		}
		c.Config.Guards.Add(guard.MoveRepeated)
		it.moving = false
		c.witness(step.FactDying, it, nil, 0)
		x.mover.queue = append(x.mover.queue, it)
		x.mover.holdUp(why, fx)
	}
	x.end()
}

// Unknown does nothing: the node no longer leads, so it has abandoned the move.
func (x *move) Unknown(string, *step.Effects) {}

// GiveUp does nothing, for the same reason as Unknown.
func (x *move) GiveUp(*step.Effects) {}

// deadLetterTarget returns the partition that receives a channel's dead letters. It returns
// nil until that partition and all of its channels are open, because a channel that is opened
// later would miss the message.
func (c *Delivery) deadLetterTarget(ch *Channel) *state.Partition {
	t := c.Meta.ByName[ch.Policy.DeadLetterTopic]
	if t == nil {
		return nil
	}
	at, exists := t.FirstIn(ch.group)
	if !exists {
		return nil
	}
	p := c.PartitionAt(at)
	if p == nil || len(t.ChannelsAfter(p.OpenedUpTo(t))) > 0 {
		return nil
	}
	return p
}

// provideTarget proposes the entries that are missing for deadLetterTarget to succeed, unless
// an earlier call's entries are still in progress.
func (c *Delivery) provideTarget(ch *Channel) {
	if c.inProgress(ch.providing) {
		return
	}
	t, at, exists := c.Meta.ByName[ch.Policy.DeadLetterTopic], state.Placement{}, false
	if t != nil {
		at, exists = t.FirstIn(ch.group)
	}
	if !exists {
		if c.Meta.Level >= state.Level2 { // otherwise this node's metadata is behind
			e := state.DeadLetterTopic{Partition: ch.part.ID, Channel: ch.State.ID}
			ch.providing = c.consensus.Propose(proposal.Proposal{Kind: state.KindDeadLetterTopic, Payload: e.Encode()})
		}
		return
	}
	propose := func(kind uint8, payload []byte) {
		c.Work++
		ch.providing = c.consensus.Propose(proposal.Proposal{Group: ch.group, Kind: kind, Payload: payload})
	}
	p, first := c.PartitionAt(at), c.PartitionOf(t)
	if p == nil {
		propose(state.KindPartitionOpen, state.PartitionOpen{Partition: at.Partition, Topic: t.Name}.Encode())
		if first != nil && first.Paused {
			propose(state.KindControl, state.Control{Verb: state.ControlPause, Partition: at.Partition}.Encode())
		}
	}
	for _, info := range t.Channels {
		if c.Work++; p != nil && p.Channel(info.ID) != nil {
			continue
		}
		propose(state.KindChannelOpen, c.Meta.EncodeOpen(at.Partition, info))
		if first != nil && first.Channel(info.ID) != nil && first.Channel(info.ID).Paused {
			propose(state.KindControl, state.Control{Verb: state.ControlPause, Partition: at.Partition, Channel: info.ID}.Encode())
		}
	}
}

// inProgress reports whether p is a proposal that may still be applied.
func (c *Delivery) inProgress(p *proposal.Proposal) bool {
	return p != nil && c.consensus.Replica(p.Group).Proposed.Has(p.Ticket)
}

// DeadLettered handles an applied state.DeadLetter, on every node. It makes the dead letter
// available to the channels of its topic, and pauses the source if its policy says so.
func (c *Delivery) DeadLettered(done state.Applied, fx *step.Effects) {
	if done.Moved == nil {
		return
	}
	c.Work.Add(len(done.Partition.Channels))
	for _, shared := range done.Partition.Channels {
		c.Wake(c.Channel(done.Partition.ID, shared.ID))
	}
	c.countDeath(c.Channel(done.Moved.Partition, done.Moved.Channel), fx)
}

// countDeath pauses a channel on all of its partitions if too many of its messages have died
// recently. Every node counts the deaths of all partitions, so the count survives a failover.
// The leader of the partition with the last death proposes the pause.
func (c *Delivery) countDeath(ch *Channel, fx *step.Effects) {
	t, limit := c.Meta.TopicOf(ch.part.ID), ch.Policy.PauseAfterDead
	if limit == 0 || t == nil || ch.State.Paused {
		return
	}
	counter := c.Channel(t.Partition, ch.State.ID)
	if counter == nil {
		counter = ch
	}
	at := c.Group(ch.group).LogTime
	counter.deaths = append(counter.deaths, at)
	for at-counter.deaths[0] >= ch.Policy.PauseWindow && len(counter.deaths) > 1 {
		counter.deaths = counter.deaths[1:]
	}
	if int64(len(counter.deaths)) < limit {
		return
	}
	if counter.deaths = nil; !ch.leads || c.inProgress(ch.pausing) {
		return
	}
	c.Config.Guards.Add(guard.TooManyDeaths)
	c.witnessChannel(step.FactPausing, ch, nil)
	fx.Warn("pausing a channel because too many of its messages became dead letters",
		step.String("topic", t.Name), step.String("channel", ch.State.Name), step.Int("pause_after_dead", limit),
		step.Advice("fix the consumers, then resume the channel with POST /channel/unpause and redrive the dead letters"))
	e := state.Control{Verb: state.ControlPause, Partition: ch.part.ID, Channel: ch.State.ID}
	p := proposal.Proposal{Group: ch.group, Kind: state.KindControl, Payload: e.Encode(), Essential: true}
	if t.Width() > 1 {
		all := state.Setting{Partition: t.Partition, Channel: ch.State.ID}
		all.Name, all.Value = c.Meta.ControlSetting(state.ControlPause)
		p = proposal.Proposal{Kind: state.KindSetting, Payload: all.Encode(), Essential: true}
	}
	ch.pausing = c.consensus.Propose(p)
}
