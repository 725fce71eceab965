package proposal

import "slices"

// Pipeline is the sequence of publishes of a connection that ends at its first failure. The publishes after
// that one are withdrawn, unless they were submitted. They stay in their entries until Sweep finds them, so a
// failure takes constant time.
type Pipeline struct {
	failed uint64 // Position of the first publish that has failed, or 0.
}

// Fail records that the publish at a position has failed. It reports whether that withdraws more publishes.
func (l *Pipeline) Fail(position uint64) bool {
	if l.failed != 0 && l.failed <= position {
		return false
	}
	l.failed = position
	return true
}

// FollowsFailure reports whether an earlier publish of the share's pipeline has failed.
func (s *Share) FollowsFailure() bool {
	return s.Pipeline != nil && s.Pipeline.failed != 0 && s.Pipeline.failed < s.Position
}

// Sweep removes and returns the withdrawn publishes of an entry that was never submitted. It drops the entry
// if no other publish remains.
func (o *List) Sweep(p *Proposal) []Waiter {
	withdrawn := p.extract((*Share).FollowsFailure)
	switch {
	case len(p.Waiting) > 0 || len(withdrawn) == 0:
	case p.lane != 0:
		o.leaveLane(p)
	default:
		o.Remove(p.Ticket)
	}
	return withdrawn
}

// extract removes and returns the selected waiters of an entry that was never submitted. It cuts their
// messages from the payload in one pass.
func (p *Proposal) extract(selected func(*Share) bool) (taken []Waiter) {
	var kept []Waiter
	var gap int
	var messages uint64
	for _, w := range p.Waiting {
		s := w.Part()
		if selected(s) {
			taken = append(taken, w)
			gap += s.Bytes()
			messages += s.Count
			continue
		}
		kept = append(kept, w)
		from := s.from - p.removed
		copy(p.Payload[from-gap:], p.Payload[from:from+s.Bytes()])
		s.from -= gap
		s.upTo -= gap
		s.run -= len(taken)
		s.before -= messages
	}
	if len(taken) == 0 {
		return nil
	}
	p.Waiting = kept
	p.runs -= len(taken)
	p.messages -= messages
	p.Hold(slices.Clone(p.Data[:len(p.Data)-gap]), len(p.Payload)-gap) // The old buffer may be far too large.
	return taken
}

// Bytes returns the size of a publish in its entry's payload.
func (s *Share) Bytes() int { return s.upTo - s.from }

// IsInLane reports whether the share's entry waits in a lane.
func (s *Share) IsInLane() bool { return s.Entry != nil && s.Entry.lane != 0 }

// HasFirmRoom reports whether more bytes may become firm in the lane of an entry. The firm publishes of a lane
// may fill its share of the window, so that they need about one round trip once they are first.
func (o *List) HasFirmRoom(p *Proposal, bytes int, window int64) bool {
	return int64(o.firm[p.lane]+bytes) <= window/int64(o.lanes.Open())
}

// MakeFirm exempts a publish in a lane from shedding.
func (o *List) MakeFirm(s *Share) {
	if o.firm == nil {
		o.firm = map[uint64]int{}
	}
	s.firm = true
	s.Entry.firmBytes += s.Bytes()
	o.firm[s.Entry.lane] += s.Bytes()
}
