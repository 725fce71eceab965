package consensus

import (
	"cmp"

	"pestle/broker/internal/guard"
	"pestle/broker/internal/proposal"
	"pestle/broker/internal/replica"
	"pestle/broker/internal/storage"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Every change starts as a proposal, which ends in one of three ways. It is committed and
// applied, and yields an Outcome. It is refused, and then is in no log and never will be.
// Or this node stops waiting for it. Two rules govern how a proposal reaches the log:
//
//   - A proposal is submitted to the leader of a term only after the first entry of that
//     term is applied here. A proposal that went to an earlier leader and has not been
//     applied by then never will be, because an entry of a later term is already committed.
//     It can therefore be resubmitted and still appears in the log only once. A follower that
//     has no room to get that far gives such proposals up instead; see adoptTermIfFull.
//   - Proposals forwarded to another node carry sequence numbers. The leader accepts them
//     only in order and only in the term for which they were sent. Resending is therefore
//     harmless, and the proposals of one connection stay in order.
//
// Concurrent publishes to one partition share an entry. Each publish keeps its own deadline
// and gets its own response. admission.go says when they are submitted.

// Outcome describes a committed entry and the result of applying it.
type Outcome struct {
	Group   uint32
	Kind    uint8
	index   uint64
	term    uint64
	Payload []byte
	where   journal.Position  // Position of Payload in the journal.
	Topic   string            // For a metadata entry, the topic that it concerns.
	Done    state.Applied     // For a data group's entry, the result of applying it.
	Ticket  uint64            // ID of the proposal, if this node proposed the entry since its last start; otherwise 0.
	Waiting []proposal.Waiter // Requests that wait for the entry, if this node proposed it.
}

// Answer notifies the entry's waiters that it is committed.
func (o Outcome) Answer(fx *step.Effects) {
	for _, w := range o.Waiting {
		w.Committed(fx)
	}
}

// stream identifies the sender of forwarded proposals: one incarnation of one node.
type stream struct{ node, incarnation uint64 }

// Propose queues a proposal and returns the queued copy. HandInAll submits it to the
// leader.
func (c *Consensus) Propose(p proposal.Proposal) *proposal.Proposal {
	if p.InTerm != 0 {
		c.witness(step.FactProposed, p.Group, p.Kind, p.Payload)
	}
	c.prepare(&p)
	c.Replica(p.Group).Proposed.Append(&p)
	return &p
}

func (c *Consensus) prepare(p *proposal.Proposal) {
	c.Progressed()
	p.Ticket = c.Token()
	p.Queued = c.Now.Mono
	p.Swept = c.sweeping.failures
	c.encode(p)
}

func (c *Consensus) encode(p *proposal.Proposal) {
	p.Hold(replica.EncodeEntry(p.Kind, replica.Origin{Node: c.Config.Node, Life: c.Config.Salt, Ticket: p.Ticket}, p.Payload), len(p.Payload))
}

// EntryFor returns a publish proposal with room for size more bytes of messages. It reuses
// the proposal that is still collecting the partition's publishes if possible, and
// otherwise queues a new one.
func (c *Consensus) EntryFor(t state.Placement, delay int64, size int) *proposal.Proposal {
	s := c.Replica(t.Group)
	o := &s.Proposed
	p := o.Gathering[t.Partition]
	if p != nil && p.Delay == delay && state.LevelOf(p.Payload) >= c.Meta.Level {
		if len(p.Payload)+size <= c.gatherLimit() && int64(len(p.Payload)) < max(c.windowOf(s)/entriesPerWindow, spareWindow/2) {
			c.makeRoom(p, size)
			return p
		}
		c.Config.Guards.Add(guard.MaxGathered)
		o.Close(p) // The next proposal will probably be as full.
	}
	p = &proposal.Proposal{
		Group: t.Group, Kind: state.KindPublish, Payload: state.PublishHead(c.LevelFor(t.Group), t.Partition, delay), Partition: t.Partition, Delay: delay,
	}
	c.prepare(p)
	o.Enqueue(p, c.topicOf(t.Partition))
	c.makeRoom(p, max(size, min(o.Usual, c.gatherLimit())-len(p.Payload)))
	o.Gathering[t.Partition], o.Usual = p, 0
	return p
}

// An entry that batches several publishes is limited to maxGathered bytes and to
// 1/gatheredShare of a journal file, because an entry cannot span files. A single publish
// may be larger. An entry also takes no further publishes once it has its share of the window, so
// that a slow group commits in small steps.
const (
	maxGathered      = 256 << 10
	gatheredShare    = 16
	entriesPerWindow = 4
)

// Admits decides whether the journal has room for a proposal of the given size. It admits
// everything if this node does not lead the group. It also admits every essential proposal
// (one that frees messages), because those may use the reserved disk space.
func (c *Consensus) Admits(group uint32, size int, essential bool) storage.Admission {
	s := c.Replica(group)
	switch {
	case !s.Leads || essential:
		return storage.Admitted
	case c.quorumNeedsFullNode(s):
		return storage.Full
	case len(c.peers.Short) > 0 && 2*(1+c.peers.Others(s.Log.Conf.Voters, c.peers.Short)) <= len(s.Log.Conf.Voters):
		return storage.Wait // Keep the nearly full followers' remaining space for entries that free messages.
	}
	if large := c.writer.AdmitsLarge(journal.RecordSize(size)); large != storage.Admitted {
		return large
	}
	return c.writer.Admits(c.queued+c.handed+journal.RecordSize(size), c.carried)
}

// ReserveParts limits how often delivery progress is written while the disk is nearly full.
// It returns n such that each entry must finish at least 1/n of its channel's backlog; see
// storage.Writer.ReserveParts.
func (c *Consensus) ReserveParts(sources int) int64 { return c.writer.ReserveParts(sources) }

// quorumNeedsFullNode reports whether a majority requires a follower that cannot create its
// next journal file. That follower's remaining space must be kept for entries that free
// messages, and only the leader can do so: a follower cannot accept some entries and skip
// others.
func (c *Consensus) quorumNeedsFullNode(s *Replica) bool {
	return len(c.peers.Full) > 0 && 2*(1+c.peers.Others(s.Log.Conf.Voters, c.peers.Full)) <= len(s.Log.Conf.Voters)
}

// HandInAll submits the queued proposals of every group to the group's leader, and retries what other
// nodes have sent and this node has held back.
func (c *Consensus) HandInAll(fx *step.Effects) {
	c.raiseLevel()
	c.line.beginRound()
	c.retryForwards(fx)
	for _, s := range c.Replicas {
		c.retryAppends(s, fx)
		c.submit(s, holdToGather, fx)
	}
	if c.line.endRound() {
		c.Progressed()
	}
}

// submit submits a group's queued proposals in order, and then those of the lanes that the rule does not
// hold. It reports whether a queued proposal has to wait, as for room in the journal.
func (c *Consensus) submit(s *Replica, rule holdRule, fx *step.Effects) (blocked bool) {
	o := &s.Proposed
	for c.Quarantine == "" && s.Serving != 0 && o.Handed < o.Len() {
		if o.Handed == len(o.All) {
			if !c.sweepNextTurn(s, fx) || !c.admitNext(s, rule, fx) {
				return false
			}
			continue
		}
		p := o.All[o.Handed]
		if c.needsSweep(p) {
			c.sweep(s, p, fx)
			continue
		}
		if p.Term != 0 {
			fx.Point(step.PointProposedAgain)
		}
		if !c.submitOne(s, p, fx) {
			return true
		}
		c.Progressed()
	}
	return o.Handed < len(o.All)
}

// submitOne submits p, the group's next queued proposal. It returns false if p has to wait.
func (c *Consensus) submitOne(s *Replica, p *proposal.Proposal, fx *step.Effects) bool {
	if !s.Leads {
		c.noteSubmitted(s, p)
		o := &s.Proposed
		o.LastSeq++
		o.MarkSubmitted()
		p.Term, p.Seq, p.Accepted = s.Serving, o.LastSeq, false
		fx.Point(step.PointForwarded)
		c.sendForward(s, p)
		return true
	}
	switch c.Admits(s.ID, len(p.Payload), p.Essential) {
	case storage.Wait:
		c.awaitRoom(journal.RecordSize(len(p.Payload)), fx)
		return false
	case storage.Full:
		s.Proposed.Remove(p.Ticket)
		c.notifyRefused(p, c.fullRefusal(), fx)
		return true
	case storage.Admitted:
	}
	before := p.Kind
	if p.Kind, p.Payload = c.Meta.Overtaken(p.Kind, p.Payload); p.Term != 0 || p.Kind != before {
		c.encode(p) // Encode into a new buffer: the log of an earlier term may still refer to the old one.
	}
	state.Stamp(p.Kind, p.Payload, s.Clock.At(c.Now))
	if c.refuseMalformed(s, p, fx) {
		return true
	}
	if !s.Group.Propose(p.Data) {
		return false
	}
	c.handed += journal.RecordSize(len(p.Data))
	p.Term, p.Seq = s.Serving, 0
	c.noteSubmitted(s, p)
	s.Proposed.MarkSubmitted()
	return true
}

// resendForwards resends the forwarded proposals that the leader has not acknowledged, after
// resendTicks without progress. It waits longer while the link is slow, because the proposals are then
// probably still under way.
func (c *Consensus) resendForwards(s *Replica, fx *step.Effects) {
	o := &s.Proposed
	o.Sent++
	if s.Leads || s.Serving == 0 {
		return
	}
	if c.Ticks%resendTicks == 0 {
		o.DropAbandoned()
	}
	if c.peers.IsWaiting(s.Lead, s.forwardStream()) {
		o.Sent = 0
	}
	patience := resendTicks + c.peers.DelayTicks(s.Lead)
	if o.Sent < patience {
		return
	}
	o.Sent = 0
	c.resendBatch(s, fx)
}

// resendBatch resends the oldest forwarded proposals that the leader has not acknowledged. If
// there are more, the response to the last one triggers the next batch. The leader drops every
// proposal that follows a lost one, so a busy follower would otherwise never catch up.
func (c *Consensus) resendBatch(s *Replica, fx *step.Effects) {
	o := &s.Proposed
	size, last := 0, uint64(0)
	o.ResendAfter = 0
	for _, p := range o.All {
		switch {
		case p.Term != s.Serving || p.Seq == 0 || p.Accepted:
			continue
		case size >= cmp.Or(c.Config.Thresholds.ResendBytes, resendBytes):
			c.Config.Guards.Add(guard.ResendBytes)
			o.ResendAfter = last
			return
		}
		size, last = size+len(p.Payload), p.Seq
		fx.Point(step.PointForwardedAgain)
		c.sendForward(s, p)
	}
}

const (
	resendTicks = 8       // Ticks for which a forwarded proposal waits for a response before it is resent.
	resendBytes = 1 << 20 // Approximate limit on the bytes resent at once. The oldest proposals go first.
)

// handleForwardResponse handles the leader's response to a forwarded proposal. The refusal
// is zero if the proposal was accepted.
func (c *Consensus) handleForwardResponse(s *Replica, term, seq uint64, why proposal.Refusal, fx *step.Effects) {
	o := &s.Proposed
	if p := o.ForwardedAs(seq); s.Leads || term != s.lastServing || seq == 0 || p == nil {
		return
	} else if p.Accepted = true; why.Text != "" {
		o.Remove(p.Ticket)
		c.notifyRefused(p, why, fx)
	}
	for o.Known < o.LastSeq {
		if p := o.ForwardedAs(o.Known + 1); p != nil && !p.Accepted {
			break
		}
		o.Known++
		o.Sent = 0 // The later proposals are probably in transit, and copies would only add to the load.
	}
	if seq == o.ResendAfter && s.Serving == term {
		o.Sent = 0
		c.resendBatch(s, fx)
	}
}

// Withdraw stops the request w from waiting for the Raft log entry that was proposed for
// it. It returns true if w's part of that entry is certain never to enter any node's log.
func (c *Consensus) Withdraw(group uint32, w proposal.Waiter) (never bool) {
	return c.Replica(group).Proposed.Withdraw(w, &c.Work)
}
