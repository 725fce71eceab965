package relay

import (
	"fmt"
	"maps"
	"slices"
)

// Miscounted checks every subscription's account of its credit against a recount. It
// describes the first mismatch, or returns "" if there is none.
func (r *Relay) Miscounted() string {
	taps := 0
	for _, id := range slices.Sorted(maps.Keys(r.audiences)) {
		for e := r.audiences[id].Front(); e != nil; e = e.Next() {
			s := e.Value.(*Subscription)
			if wrong := s.miscounted(); wrong != "" {
				return fmt.Sprintf("the subscription of connection %d: %s", s.own.Conn, wrong)
			}
			taps += len(s.taps)
		}
	}
	for _, g := range r.groups {
		taps -= len(g.taps)
	}
	if taps != 0 {
		return fmt.Sprintf("the subscriptions have %d more partitions than the groups know of", taps)
	}
	return ""
}

func (s *Subscription) miscounted() string {
	lent, spare, held, hungry := int64(0), int64(0), 0, 0
	for _, t := range s.taps {
		if lent, held = lent+t.lent, held+t.held.Len(); t.hungry {
			hungry++
		} else {
			spare += t.lent
		}
	}
	bytes, demand := int64(0), int64(0)
	//det:orderfree the loop only adds
	for _, l := range s.leases {
		bytes += l.size
	}
	for e := s.waiting.Front(); e != nil; e = e.Next() {
		demand += e.Value.(*Pull).Count - e.Value.(*Pull).messages
	}
	reserved := int64(0)
	for e := s.workers.all.Front(); e != nil; e = e.Next() {
		reserved += e.Value.(*worker).stats.Ready
	}
	switch ws := &s.workers; {
	case s.own.IsPool() && reserved != demand+s.Relayed() || ws.all.Len() != len(ws.busy)+len(ws.idle):
		return fmt.Sprintf("its %d workers hold or need %d messages, but the counters say %d and %d", ws.all.Len(), demand+s.Relayed(), len(ws.busy)+len(ws.idle), reserved)
	case bytes != s.heldBytes || demand != s.demand:
		return fmt.Sprintf("%d bytes are in flight and its pulls need %d messages, but the counters say %d and %d", bytes, demand, s.heldBytes, s.demand)
	case lent != s.lent || spare != s.spare || hungry != len(s.hungry):
		return fmt.Sprintf("%d credits are at leaders and %d are spare, but the counters say %d and %d", lent, spare, s.lent, s.spare)
	case held != len(s.leases):
		return fmt.Sprintf("its partitions have %d messages in flight, but it has %d leases", held, len(s.leases))
	case lent > 0 && lent+s.Relayed()+s.own.InFlight > s.ready:
		return fmt.Sprintf("%d credits are at leaders and %d messages in flight, but the RDY count is %d", lent, held, s.ready)
	}
	return ""
}

// Leftover describes something that is still held for a consumer, or returns "". It must
// return "" soon after the cluster has no clients and no topics.
func (r *Relay) Leftover() string {
	if len(r.audiences) > 0 {
		return fmt.Sprintf("subscriptions to %d channels", len(r.audiences))
	}
	if r.waitingBytes != 0 {
		return fmt.Sprintf("%d bytes of relayed messages that wait for a read", r.waitingBytes)
	}
	for _, g := range r.groups {
		if len(g.taps)+len(g.finished) > 0 {
			return fmt.Sprintf("%d subscriptions and the finishes of %d channels in group %d", len(g.taps), len(g.finished), g.id)
		}
		if len(g.unrecorded) > 0 {
			return fmt.Sprintf("%d answers for the next leader of group %d", len(g.unrecorded), g.id)
		}
		for _, x := range g.guests {
			if len(x.proxies) > 0 {
				return fmt.Sprintf("%d consumers of node %d in group %d", len(x.proxies), x.node, g.id)
			}
		}
	}
	return ""
}
