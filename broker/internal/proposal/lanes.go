package proposal

import (
	"iter"

	"pestle/broker/step"
)

// Publishes and dead letters wait in fair lanes until package consensus admits them: one lane for the
// publishes of each topic, and one for its dead letters. Other proposals enter List.All at once, and so
// overtake them. No client has had a response for a publish in a lane, so nothing can depend on its being
// earlier in the log.

// Claim is a request for a turn to propose an entry whose payload is not in memory yet.
type Claim struct {
	Size    int                    // Expected size of the payload.
	Granted func(fx *step.Effects) // Called when the turn has come.

	lane uint64
}

// IsWaiting reports whether the claim is in a lane.
func (c *Claim) IsWaiting() bool { return c.lane != 0 }

// turn is a publish or a claim.
type turn struct {
	publish *Proposal
	claim   *Claim
}

// The high bits of a lane's key. The low bits identify the topic.
const (
	publishLane = 1 << 32
	claimLane   = 2 << 32
)

// Enqueue puts a publish in the lane of a topic.
func (o *List) Enqueue(p *Proposal, topic uint32) {
	p.Arrived = p.Queued
	p.lane = publishLane | uint64(topic)
	o.lanes.Push(p.lane, turn{publish: p})
}

// EnqueueClaim puts a claim in the lane for the dead letters of a topic.
func (o *List) EnqueueClaim(c *Claim, topic uint32) {
	c.lane = claimLane | uint64(topic)
	o.lanes.Push(c.lane, turn{claim: c})
}

// CancelClaim takes a claim out of its lane, if it is in one.
func (o *List) CancelClaim(c *Claim) {
	o.lanes.Remove(c.lane, turn{claim: c})
	c.lane = 0
}

// leaveLane takes a publish out of its lane for good.
func (o *List) leaveLane(p *Proposal) {
	o.lanes.Remove(p.lane, turn{publish: p})
	o.noteLeft(p)
	o.Close(p)
}

// noteLeft records that a publish is no longer in its lane.
func (o *List) noteLeft(p *Proposal) {
	if p.firmBytes > 0 {
		o.firm[p.lane] -= p.firmBytes
		if o.firm[p.lane] == 0 {
			delete(o.firm, p.lane)
		}
	}
	p.lane = 0
}

// OldestQueued returns the time at which the first publish in a topic's lane was proposed, or false if it has none.
func (o *List) OldestQueued(topic uint32) (int64, bool) {
	t, ok := o.lanes.First(publishLane | uint64(topic))
	if !ok {
		return 0, false
	}
	return t.publish.Queued, true
}

// InLanes returns the number of publishes and claims that wait for their turn.
func (o *List) InLanes() int { return o.lanes.Len() }

// Len returns the number of pending proposals and claims.
func (o *List) Len() int { return len(o.All) + o.lanes.Len() }

// Pending yields every pending proposal, including those in lanes.
func (o *List) Pending() iter.Seq[*Proposal] {
	return func(yield func(*Proposal) bool) {
		for _, p := range o.All {
			if !yield(p) {
				return
			}
		}
		for t := range o.lanes.All() {
			if t.publish != nil && !yield(t.publish) {
				return
			}
		}
	}
}

// NextBytes returns the size of the entry whose turn it is. Some lane must have one.
func (o *List) NextBytes() int { return o.lanes.Next().First().bytes() }

// NextPublish returns the publish whose turn it is, or nil for a claim. Some lane must have one of the two.
func (o *List) NextPublish() *Proposal { return o.lanes.Next().First().publish }

func (t turn) bytes() int {
	if t.publish != nil {
		return len(t.publish.Data)
	}
	return t.claim.Size
}

// AdmitNext gives the next lane its turn. It appends a publish to All, or grants a claim.
func (o *List) AdmitNext(fx *step.Effects) {
	lane := o.lanes.Next()
	t := lane.First()
	o.lanes.Charge(t.bytes())
	o.lanes.Shift(lane)
	if p := t.publish; p != nil {
		o.noteLeft(p)
		o.Append(p)
		return
	}
	t.claim.lane = 0
	t.claim.Granted(fx)
}

// loneGrace is the least time that a lane with one entry may wait longer than a lane that has lost a publish.
const loneGrace = 1500 * step.Millisecond

// Shed removes the publishes that arrived before a monotonic time and are not firm. It passes those of each entry
// to refuse, which must not change the lanes, and stops when refuse returns false. A lane that has lost a publish
// loses those before strictBefore too, until it is empty. Shed returns the number of lanes and entries that it
// has visited.
func (o *List) Shed(before, strictBefore int64, refuse func(*Proposal) (more bool)) (visited int) {
	more := true
	for _, lane := range o.lanes.Lanes() {
		n := 0
		for ; more && n < lane.Len(); n++ {
			p, limit := lane.At(n).publish, before
			if lane.Marked {
				limit = strictBefore
			} else if lane.Len() == 1 { // The lane has waited for the window, and not for itself.
				limit = min(before, strictBefore-loneGrace)
			}
			if p == nil || p.Arrived >= limit {
				break
			}
			if refused := o.shedEntry(p); refused != nil {
				lane.Marked = true
				more = refuse(refused)
			}
		}
		o.lanes.Prune(lane, n, func(t turn) bool { return t.publish.lane == 0 })
		visited += 1 + n
	}
	return visited
}

// shedEntry returns a proposal with the publishes of p that are not firm, or nil if there are none. If p has no
// others, the caller must remove it from its lane.
func (o *List) shedEntry(p *Proposal) *Proposal {
	o.Close(p)
	if p.firmBytes == 0 {
		o.noteLeft(p)
		return p
	}
	if p.shed {
		return nil
	}
	p.shed = true
	loose := p.extract(func(s *Share) bool { return !s.firm })
	if len(p.Waiting) == 0 {
		o.noteLeft(p)
	}
	if len(loose) == 0 {
		return nil
	}
	return &Proposal{Kind: p.Kind, Arrived: p.Arrived, Waiting: loose}
}
