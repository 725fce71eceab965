package model

import (
	"slices"

	"pestle/history/queue"
)

// checkListing checks the response to a peek, or to /log on the channel without a name.
func (ch *channel) checkListing(r *request, from int64) {
	if r.State == queue.Dead {
		ch.checkDeadListing(r)
		return
	}
	last := map[uint64]uint64{} // the highest listed position of each partition
	for _, l := range r.listed {
		k := ch.trackAt(l.Pos)
		if k == nil {
			return
		}
		if before, listed := last[k.partition()]; listed && before >= l.Pos || r.State != "" && l.State != r.State {
			ch.report(WrongListing, r.to, "%s is out of order, or not in the requested state, in the response to %s", k, r)
		}
		switch last[k.partition()] = l.Pos; {
		case r.Op == queue.Log:
			if !k.mayBeStored(from) || min(firstCertain(-never, k.removals()), k.returnedBy()) < from {
				ch.report(WrongListing, r.to, "%s is in the response to %s at %s, although the topic had discarded it", k, r, moment(r.to))
			}
		case k.mayBeHeldBack(from, r.to) && l.State != queue.InFlight:
		case k.checkPresence(from, r.to, "listed") && !k.mayBeIn(l, from, r.to):
			ch.report(WrongListing, r.to, "%s cannot be %s at %s, as %s says", k, l.State, moment(r.to), r)
		}
	}
	if r.State != "" || r.final { // see checkLoss
		return
	}
	for _, k := range ch.tracks {
		_, inScope := k.isIn(r.Partition)
		if end, begun := last[k.partition()]; !k.lost && (r.result.Done && inScope || k.placed && begun && k.pos < end) && k.mustHold(from, r.to) != nil &&
			!slices.ContainsFunc(r.listed, func(l *queue.Listed) bool { return l.Pos == k.pos }) {
			ch.report(WrongListing, r.to, "%s had to be unfinished at %s, but is missing from the response to %s", k, moment(r.to), r)
			return
		}
	}
}

// mayBeHeldBack reports whether a paused topic may have kept the message from the channel in an
// interval. A peek lists such a message.
func (k *track) mayBeHeldBack(from, to int64) bool {
	return k.visible.to > k.stored.to && k.stored.from <= to && from <= k.visible.to &&
		!k.isForeign() && firstCertain(-never, k.removals()) >= from
}

// mayBeIn reports whether the message may have been in a listed state in an interval.
func (k *track) mayBeIn(l *queue.Listed, from, to int64) bool {
	ch := k.channel
	switch {
	case k.dueFrom(0) > to && k.delay() > 0:
		return l.State == queue.Deferred
	case !l.Exact || ch.topic.disturbances.touches(from, to):
		return true
	case slices.ContainsFunc(k.leases, func(o *lease) bool { return o.excuse == 0 && o.at < from && to < o.heldUntil }):
		return l.State == queue.InFlight
	}
	return l.State != queue.Deferred || k.dueBy(0) >= from || k.absences().touches(from, to)
}

// checkDeadListing checks that a peek at dead letters shows only those of its channel, unchanged.
func (ch *channel) checkDeadListing(r *request) {
	for _, l := range r.listed {
		m := ch.messages.byKey[l.Number]
		if m == nil || l.Key != m.sent.Key || l.Headers != m.sent.Headers || l.Death.Topic != ch.topic.name || l.Death.Channel != ch.name {
			ch.report(WrongListing, r.to, "%s lists the ID %016x, which is not an unchanged dead letter of that channel", r, l.Pos)
		}
	}
}
