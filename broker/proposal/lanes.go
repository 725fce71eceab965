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
	p.lane = 0
	o.Close(p)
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
		p.lane = 0
		o.Append(p)
		return
	}
	t.claim.lane = 0
	t.claim.Granted(fx)
}

// Shed removes the publishes that were proposed before a monotonic time, and passes each to refuse. It stops
// when refuse returns false. A lane that has lost a publish loses those before strictBefore too, until it is
// empty. Shed returns the number of lanes that it has visited.
func (o *List) Shed(before, strictBefore int64, refuse func(*Proposal) (more bool)) (visited int) {
	for _, lane := range o.lanes.Lanes() {
		visited++
		for lane.Len() > 0 {
			p, limit := lane.First().publish, before
			if lane.Marked {
				limit = strictBefore
			}
			if p == nil || p.Queued >= limit {
				break
			}
			lane.Marked = true
			o.leaveLane(p)
			if !refuse(p) {
				return visited
			}
		}
	}
	return visited
}
