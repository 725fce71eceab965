package shaper

import "net/netip"

// packetHeld is a delayed packet that is waiting for its release time.
type packetHeld struct {
	at      int64  // release time; the maximum int64 if the packet is held until its fault is healed
	number  uint64 // sequence number in order of arrival
	arrived int64

	link     *link
	peer     netip.Addr
	bytes    int
	decision Decision
}

// packets is a min-heap ordered by release time, then by arrival.
type packets []*packetHeld

func (p packets) Len() int      { return len(p) }
func (p packets) Swap(i, j int) { p[i], p[j] = p[j], p[i] }

func (p packets) Less(i, j int) bool {
	if p[i].at != p[j].at {
		return p[i].at < p[j].at
	}
	return p[i].number < p[j].number
}

func (p *packets) Push(x any) { *p = append(*p, x.(*packetHeld)) }

func (p *packets) Pop() any {
	last := len(*p) - 1
	x := (*p)[last]
	(*p)[last] = nil
	*p = (*p)[:last]
	return x
}
