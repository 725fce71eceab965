package client

import "slices"

// reserveDivisor makes each destination leave a quarter as many bytes free as it uses, so that
// the others still have room when it stalls.
const reserveDivisor = 4

// destination identifies the publishes that a full topic or an unreachable cluster holds up together.
type destination struct {
	topic  string
	pinned *route
}

// share is the part of the buffer that one destination uses.
type share struct {
	destination
	count, bytes int
	heldUp       int        // its publishes that have met an obstacle; the share is stalled while there are any
	line         []*publish // those that wait for room, oldest first
}

// buffer limits the publishes that the client holds. The publisher's lock guards it.
type buffer struct {
	maxCount, maxBytes int
	count, bytes       int
	stalled            int // the number of publishes in stalled shares
	shares             map[destination]*share
	turns              []*share // those with a line, the longest unserved first
	spare              *share   // an unused one, which saves a lone caller two allocations for each publish
}

// enqueue makes a publish wait for next.
func (b *buffer) enqueue(p *publish) {
	to := destination{p.topic, p.pinned}
	if p.share = b.shares[to]; p.share == nil {
		if p.share, b.spare = b.spare, nil; p.share == nil {
			p.share = &share{}
		}
		p.share.destination, b.shares[to] = to, p.share
	}
	if p.share.line = append(p.share.line, p); len(p.share.line) == 1 {
		b.turns = append(b.turns, p.share)
	}
}

// dequeue takes a publish out of its line.
func (b *buffer) dequeue(p *publish) {
	if p.share.line = without(p.share.line, p); len(p.share.line) == 0 {
		b.turns = without(b.turns, p.share)
		b.forgetUnused(p.share)
	}
}

// next gives room to a waiting publish and returns it. It returns nil if none fits.
func (b *buffer) next() *publish {
	for _, s := range b.turns {
		if p := s.line[0]; b.fits(s, p.size) {
			b.add(s, 1, p.size, 0)
			if b.dequeue(p); len(s.line) > 0 {
				b.turns = append(without(b.turns, s), s)
			}
			return p
		}
		if s.count == 0 && b.stalled == 0 {
			break // small messages must not starve a large one
		}
	}
	return nil
}

func (b *buffer) fits(s *share, size int) bool {
	count := b.count
	if s.heldUp == 0 {
		count -= b.stalled
	}
	return b.count == 0 || count < b.maxCount && b.bytes+size+s.bytes/reserveDivisor <= b.maxBytes
}

// holdUp records that a publish has met an obstacle that other destinations may not have.
func (b *buffer) holdUp(p *publish) {
	if !p.heldUp {
		p.heldUp = true
		b.add(p.share, 0, 0, 1)
	}
}

func (b *buffer) release(p *publish) {
	if b.add(p.share, -1, -p.size, 0); p.heldUp {
		b.add(p.share, 0, 0, -1)
	}
	b.forgetUnused(p.share)
}

func (b *buffer) add(s *share, count, bytes, heldUp int) {
	if s.heldUp > 0 {
		b.stalled -= s.count
	}
	b.count, b.bytes = b.count+count, b.bytes+bytes
	s.count, s.bytes, s.heldUp = s.count+count, s.bytes+bytes, s.heldUp+heldUp
	if s.heldUp > 0 {
		b.stalled += s.count
	}
}

func (b *buffer) forgetUnused(s *share) {
	if s.count == 0 && len(s.line) == 0 {
		delete(b.shares, s.destination)
		b.spare = s
	}
}

// without removes an element from a list. Removing the first takes constant time.
func without[T any](list []*T, element *T) []*T {
	switch i := slices.Index(list, element); {
	case i == 0 && len(list) > 1:
		list[0] = nil
		return list[1:]
	case i >= 0:
		return slices.Delete(list, i, i+1)
	}
	return list
}
