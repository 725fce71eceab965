package cluster

import "fmt"

// These fields are not totals. Lists with one element for each node or cluster ID: Peers.Voters,
// Peers.reported, Peers.otherIDs. A budget for each step: link.sentNow. Times: link.stuck,
// link.lateBy, link.distance.

// MiscountedLinks checks the running totals of the links against a recount. It describes the first
// mismatch, or returns "" if there is none. Call it between steps.
func (p *Peers) MiscountedLinks() string {
	for _, l := range p.links {
		if wrong := l.miscounted(); wrong != "" {
			return fmt.Sprintf("the link to node %d: %s", l.node, wrong)
		}
	}
	return ""
}

func (l *link) miscounted() string {
	unconfirmed := l.open.bytes
	for _, m := range l.marks {
		unconfirmed += m.bytes
	}
	if unconfirmed != l.underWay {
		return fmt.Sprintf("%d bytes have no receipt, but %d count as under way", unconfirmed, l.underWay)
	}
	waiting := 0
	for range l.waiting.All() {
		waiting++
	}
	if waiting != l.waiting.Len() {
		return fmt.Sprintf("%d items wait, but count as %d", waiting, l.waiting.Len())
	}
	unfinished := map[Stream]int{}
	for _, x := range l.partial {
		if uint64(len(x.body)) > x.size {
			return fmt.Sprintf("%d bytes of an item of %d have arrived", len(x.body), x.size)
		}
		unfinished[x.stream]++
		if unfinished[x.stream] > maxPartialItems {
			return fmt.Sprintf("stream %+v has %d unfinished items", x.stream, unfinished[x.stream])
		}
	}
	return ""
}

// Leftover describes data that a link still holds, or returns "". It must return "" soon after the
// cluster has no clients and no topics. The pieces of a lost item count only once they are overdue,
// because the receiver cannot tell earlier that no more will come. So do the bytes under way to a silent
// peer: each new leader probes it, and no receipt comes.
func (p *Peers) Leftover() string {
	if p.Quarantine != "" {
		return "" // The links were abandoned in the middle of their work.
	}
	for _, l := range p.links {
		isDue := p.Active(l.node) || l.stuck >= giveUpTicks
		if l.waiting.Len() > 0 || l.underWay != 0 && isDue {
			return fmt.Sprintf("%d items wait for the link to node %d, and %d bytes are under way", l.waiting.Len(), l.node, l.underWay)
		}
		for _, x := range l.partial {
			if p.Ticks-x.grewAt > partialTicks {
				return fmt.Sprintf("it keeps %d bytes of a lost item from node %d", len(x.body), l.node)
			}
		}
	}
	return ""
}
