package consensus

import (
	"cmp"
	"slices"

	"pestle/broker/internal/proposal"
	"pestle/broker/internal/replica"
	"pestle/broker/internal/storage"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A leader accepts the proposals of another node only in the order of their sequence numbers. It holds one
// that it cannot accept yet, because an earlier one is still on its way or the log has no room. If it dropped
// that proposal, it would have to drop all later ones too, and the sender repeats them only after resendTicks.

const (
	// A leader holds at most this many forwarded proposals and bytes, besides the next one of each sender.
	maxHeldForwards, maxHeldBytes = 256, 16 << 20
	// heldTicks is the time after its last copy at which a held proposal is dropped. Its sender may be gone.
	heldTicks = 80
)

// forward is a proposal received from another node.
type forward struct {
	proposal.Proposal
	from             stream
	term, seq, known uint64
	arrived          uint64 // Tick at which the last copy arrived.
}

func compareForwards(a, b *forward) int {
	return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.from.node, b.from.node),
		cmp.Compare(a.from.incarnation, b.from.incarnation), cmp.Compare(a.term, b.term), cmp.Compare(a.seq, b.seq))
}

// handleForward handles a proposal that has just arrived. Its payload is still part of a frame.
func (c *Consensus) handleForward(f *forward, fx *step.Effects) {
	at, isHeld := slices.BinarySearchFunc(c.held, f, compareForwards)
	if isHeld {
		c.held[at].arrived = c.Ticks
		return
	}
	if c.takeForward(f, fx) || !c.isNext(f) && !c.mayHold(f) {
		return
	}
	kept := *f
	kept.Payload = slices.Clone(f.Payload)
	kept.arrived = c.Ticks
	c.held = slices.Insert(c.held, at, &kept)
}

// mayHold reports whether the limits on held proposals leave room for one more.
func (c *Consensus) mayHold(f *forward) bool {
	if len(c.held) >= maxHeldForwards {
		return false
	}
	size := len(f.Payload)
	for _, other := range c.held {
		size += len(other.Payload)
	}
	return size <= maxHeldBytes
}

// retryForwards takes the held proposals that can go on, and drops those that are too old.
func (c *Consensus) retryForwards(fx *step.Effects) {
	c.held = slices.DeleteFunc(c.held, func(f *forward) bool {
		return c.Ticks > f.arrived+heldTicks || c.takeForward(f, fx)
	})
}

// isNext reports whether the leader has responded to all earlier proposals of the sender.
func (c *Consensus) isNext(f *forward) bool {
	last := uint64(0)
	if t := c.Replica(f.Group).Streams[f.from]; t != nil {
		last = t.Last
	}
	return f.seq <= last+1
}

// takeForward accepts or refuses a forwarded proposal, or drops it if this node does not lead in its term. It
// returns false if the proposal has to wait. The sender already has the responses up to f.known.
func (c *Consensus) takeForward(f *forward, fx *step.Effects) bool {
	s := c.Replica(f.Group)
	if s.Group == nil || !s.Leads || s.Serving != f.term || c.Quarantine != "" {
		return true // The sender will learn of the new leader and resubmit.
	}
	if !c.isNext(f) {
		return false
	}
	t := s.Streams[f.from]
	if t == nil {
		t = &proposal.Taken{}
		s.Streams[f.from] = t
	}
	if f.seq <= t.Last {
		fx.Point(step.PointForwardedTwice)
		c.sendTaken(s, f.from, f.seq, t.RefusalOf(f.seq))
		return true
	}
	if blocked := c.submit(s, holdForWindow, fx); blocked {
		return false // This node's own proposals go first: they may include delivery progress, which must stay in order.
	}
	t.Forget(f.known)
	why, isDecided := c.proposeForward(s, f, fx)
	if !isDecided {
		return false
	}
	if why.Text != "" {
		t.RefuseWith(f.seq, why)
	}
	t.Last = f.seq
	c.sendTaken(s, f.from, f.seq, why)
	c.Progressed()
	return true
}

// proposeForward puts a forwarded proposal into the log, or returns why it never will be there.
func (c *Consensus) proposeForward(s *Replica, f *forward, fx *step.Effects) (why proposal.Refusal, isDecided bool) {
	switch c.Admits(f.Group, len(f.Payload), f.Essential) {
	case storage.Wait:
		c.awaitRoom(journal.RecordSize(len(f.Payload)), fx)
		return why, false
	case storage.Full:
		return c.fullRefusal(), true
	case storage.Admitted:
	}
	if !s.Group.TakesProposals() || !f.Essential && !c.mayAppend(s, f.from.node, len(f.Payload)) {
		return why, false
	}
	if err := c.checkForwarded(s, &f.Proposal); err != nil {
		fx.Warn("rejected an invalid forwarded proposal", step.Int("peer", f.from.node), step.Err(err))
		return proposal.Refusal{Text: "the node that leads refuses it: " + err.Error()}, true
	}
	kind, payload := c.Meta.Overtaken(f.Kind, f.Payload)
	data := replica.EncodeEntry(kind, replica.Origin{Node: f.from.node, Life: f.from.incarnation, Ticket: f.Ticket}, payload)
	state.Stamp(kind, data[len(data)-len(payload):], s.Clock.At(c.Now))
	if !s.Group.Propose(data) {
		return why, false
	}
	c.handed += journal.RecordSize(len(data))
	return why, true
}
