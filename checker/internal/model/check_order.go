package model

import (
	"slices"
	"sort"

	"pestle/history/queue"
)

func isOrdered(p queue.Policy) bool { return p.Ordered }

// leasesIn returns the deliveries that were read from one time until just before another.
func (ch *channel) leasesIn(from, to int64) []*lease {
	list := ch.leases[sort.Search(len(ch.leases), func(i int) bool { return ch.leases[i].at >= from }):]
	return list[:sort.Search(len(list), func(i int) bool { return list[i].at >= to })]
}

// checkOrder checks that no message is overtaken by a later one of its partition: on an ordered
// channel until it has left, and otherwise until its first delivery.
func (ch *channel) checkOrder() {
	for _, k := range ch.tracks {
		for _, s := range k.stays {
			if s.since < never && k.placed && k.delay() == 0 && !k.lost {
				k.checkOvertaking(s)
			}
		}
	}
}

func (k *track) checkOvertaking(s *stay) {
	ch, from := k.channel, s.entered.from
	if len(k.leases) > 0 && ch.policy.must(from, k.leases[0].at, isOrdered) {
		ch.Pairs++
	}
	for _, l := range ch.leasesIn(from, s.mayLeave) {
		later := l.track
		if !later.mayShare(k.storedCopy) || later.pos <= k.pos || later.delay() > 0 || s.seek != nil && l.decided <= s.entered.to {
			continue
		}
		if ch.policy.must(min(from, l.decided), l.at, isOrdered) {
			ch.report(KeyOutOfOrder, l.at, "%s was delivered at %s, while %s, an earlier message of its partition, was unfinished", later, moment(l.at), k.storedCopy)
			return
		}
		if slices.ContainsFunc(k.leases, func(o *lease) bool { return o.at >= from && !o.follows(l) }) || ch.isBlind(from, l.at) {
			return
		}
		// Among several connections, the broker may take a message back that it had meant for another.
		if l == later.leases[0] && countIf(ch.connections, func(c *connection) bool { return c.life().overlaps(span{from, l.at}) }) == 1 {
			k.lost = !ch.disturbances.touches(from, l.at)
			ch.report(PassedOver, l.at, "%s had to be waiting at %s, but the only consumer got the later message %s first", k, moment(l.at), later.storedCopy).
				Excuse = ch.disturbances.during(from, l.at)
			return
		}
	}
}
