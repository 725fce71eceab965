package shaper

import (
	"cmp"
	"container/heap"
	"math/rand/v2"
	"net/netip"
	"slices"

	"pestle/faults/agent"
)

// Decision is the verdict on one packet. The packet is delivered unless Drop is set.
type Decision struct {
	ID     uint32
	Drop   bool
	Packet []byte // replacement for the packet; nil leaves it unchanged
	Twice  []byte // duplicate to deliver after the packet; nil if none
}

// Shaper applies traffic-shaping faults to packets. It is not safe for concurrent use.
// Times are nanoseconds on any monotonic clock.
type Shaper struct {
	parts []*part // active faults, sorted by ref
	links map[netip.Addr]*link
	held  packets
	taken uint64 // number of packets held so far; the source of sequence numbers
}

// New returns a shaper that lets everything pass.
func New() *Shaper { return &Shaper{links: make(map[netip.Addr]*link)} }

// Impose starts shaping the packets from peers, or from all senders if peers is empty. It
// replaces any earlier fault with the same ref. The new shaping does not apply to packets
// that are already held.
func (s *Shaper) Impose(now int64, ref int, peers []netip.Addr, shaping agent.Shaping) {
	s.Lift(now, ref)
	s.parts = append(s.parts, &part{ref: ref, peers: slices.Clone(peers), shaping: shaping, hits: agent.Hits{Ref: ref}})
	slices.SortFunc(s.parts, func(a, b *part) int { return cmp.Compare(a.ref, b.ref) })
}

// Lift heals the fault with the given number and returns its packet counters, or false if
// there is no such fault. Packets held only by that fault become due now, in arrival order.
func (s *Shaper) Lift(now int64, ref int) (agent.Hits, bool) {
	i := slices.IndexFunc(s.parts, func(p *part) bool { return p.ref == ref })
	if i < 0 {
		return agent.Hits{}, false
	}
	gone := s.parts[i]
	s.parts = slices.Delete(s.parts, i, i+1)
	for peer, l := range s.links {
		if gone.covers(peer) {
			delete(l.streams, ref)
			l.free, l.last = now-slack, now
		}
	}
	s.reschedule(now, gone)
	return gone.hits, true
}

// Shaped reports whether any fault is active.
func (s *Shaper) Shaped() bool { return len(s.parts) > 0 }

// Hits returns how much traffic each active fault has affected, sorted by fault number.
func (s *Shaper) Hits() []agent.Hits {
	hits := make([]agent.Hits, len(s.parts))
	for i, p := range s.parts {
		hits[i] = p.hits
	}
	return hits
}

// Take processes a packet that arrives now. It appends the decisions for held packets that
// are due, and then the decision for this packet. If the packet is held instead, a later
// call of Due returns its decision. Take does not retain packet.
func (s *Shaper) Take(now int64, id uint32, packet []byte, decisions []Decision) []Decision {
	h, ok := parse(packet)
	if !ok {
		return append(s.Due(now, decisions), Decision{ID: id})
	}
	return s.take(now, id, h, packet, len(packet), decisions)
}

// Pass is like Take for a chunk of a byte stream, of which only the size is known. Such a
// chunk cannot be corrupted or duplicated, and dropping it would break the stream.
func (s *Shaper) Pass(now int64, id uint32, source netip.Addr, bytes int, decisions []Decision) []Decision {
	return s.take(now, id, header{source: source, payload: bytes}, nil, bytes, decisions)
}

func (s *Shaper) take(now int64, id uint32, h header, packet []byte, bytes int, decisions []Decision) []Decision {
	decisions = s.Due(now, decisions)
	if !s.covered(h.source) {
		return append(decisions, Decision{ID: id})
	}
	l := s.link(now, h.source)
	f, lane := s.applyFaults(l, h, bytes)
	d := Decision{ID: id}
	if f.lost {
		d.Drop = true
		return append(decisions, d)
	}
	if f.damaged {
		d.Packet = damaged(packet, h, f.bit)
	}
	at := int64(never)
	if !lane.jammed {
		at = l.releaseTime(l.transmit(now, bytes, lane.bytesPerSecond)+int64(f.delay), f)
	}
	if at > now && l.held >= maxHeld {
		s.overflow(h.source)
		d.Drop = true
		return append(decisions, d)
	}
	if f.twice {
		if d.Twice = d.Packet; d.Twice == nil {
			d.Twice = slices.Clone(packet)
		}
	}
	if at <= now {
		return append(decisions, d)
	}
	s.hold(packetHeld{at: at, link: l, peer: h.source, arrived: now, bytes: bytes, decision: d})
	return decisions
}

// Next returns the release time of the next held packet. It returns false if no packet is
// held, or if all are held until their fault is healed.
func (s *Shaper) Next() (int64, bool) {
	if len(s.held) == 0 || s.held[0].at == never {
		return 0, false
	}
	return s.held[0].at, true
}

// Due appends the decisions for all held packets whose release time has come.
func (s *Shaper) Due(now int64, decisions []Decision) []Decision {
	for len(s.held) > 0 && s.held[0].at <= now {
		p := heap.Pop(&s.held).(*packetHeld)
		p.link.held--
		decisions = append(decisions, p.decision)
	}
	return decisions
}

func (s *Shaper) covered(peer netip.Addr) bool {
	return slices.ContainsFunc(s.parts, func(p *part) bool { return p.covers(peer) })
}

func (s *Shaper) link(now int64, peer netip.Addr) *link {
	l := s.links[peer]
	if l == nil {
		l = &link{streams: make(map[int]*rand.PCG), free: now - slack}
		s.links[peer] = l
	}
	return l
}

// applyFaults combines the actions and limits of all faults that affect the packet's
// sender, and updates their counters.
func (s *Shaper) applyFaults(l *link, h header, bytes int) (treatment, linkLimits) {
	var all treatment
	var width linkLimits
	for _, p := range s.parts {
		if !p.covers(h.source) {
			continue
		}
		stream := l.streams[p.ref]
		if stream == nil {
			stream = newStream(p.shaping.Seed, h.source)
			l.streams[p.ref] = stream
		}
		f := p.decide(stream)
		f.damaged = f.damaged && h.payload < bytes // a packet without payload cannot be corrupted
		p.count(f, bytes)
		all = all.combine(f)
		width.add(p)
	}
	return all, width
}

func (s *Shaper) overflow(peer netip.Addr) {
	for _, p := range s.parts {
		if p.covers(peer) {
			p.hits.Overflowed++
		}
	}
}

func (s *Shaper) hold(p packetHeld) {
	s.taken++
	p.number = s.taken
	p.link.held++
	heap.Push(&s.held, &p)
}

// reschedule recomputes the release times of held packets after the given fault was healed.
// No packet is released later than before.
func (s *Shaper) reschedule(now int64, gone *part) {
	slices.SortFunc(s.held, func(a, b *packetHeld) int { return cmp.Compare(a.number, b.number) })
	for _, p := range s.held {
		if !gone.covers(p.peer) {
			continue
		}
		var width linkLimits
		for _, left := range s.parts {
			if left.covers(p.peer) {
				width.add(left)
			}
		}
		if width.jammed {
			continue
		}
		passed := p.link.transmit(max(now, p.arrived), p.bytes, width.bytesPerSecond)
		p.at = min(p.at, p.link.releaseTime(max(passed, p.arrived+int64(width.delay)), treatment{}))
	}
	heap.Init(&s.held)
}
