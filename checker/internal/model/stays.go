package model

import (
	"slices"

	"pestle/history/queue"
)

// stay is one time that a message may spend on a channel: from its arrival or from a seek, until
// it leaves.
type stay struct {
	entered span
	seek    *request // nil for the message's arrival
	fresh   bool     // the message was surely not on the channel just before

	// The channel must hold the message from since until mayLeave. Since is never if the stay may
	// not have happened.
	since, mayLeave int64
	// It no longer holds it after goneBy. A later sighting breaks the rule in exit.
	goneBy int64
	exit   exit

	// The earliest times at which it may leave in some of the ways.
	mayExpire, mayDie, mayBeDiscarded int64
}

// exit is a way in which a message has surely left.
type exit struct {
	rule Rule
	how  string
}

func (s *stay) leaves(by int64, rule Rule, how string) {
	if by < s.goneBy {
		s.goneBy, s.exit = by, exit{rule, how}
	}
}

// mayHold reports whether the channel may have held the message at some time of an interval.
func (k *track) mayHold(from, to int64) bool {
	return slices.ContainsFunc(k.stays, func(s *stay) bool { return s.entered.from <= to && from <= s.goneBy })
}

// mustHold returns a stay in which the channel has surely held the message throughout an interval,
// or nil.
func (k *track) mustHold(from, to int64) *stay {
	for _, s := range k.stays {
		if s.since <= from && to < s.mayLeave {
			return s
		}
	}
	return nil
}

// isForeign reports whether the copy is private to another channel.
func (k *track) isForeign() bool { return k.origin != unclear && k.only != nil && k.only != k.channel }

func (t *topic) findStays() {
	for _, c := range t.copies {
		for _, k := range c.tracks {
			k.addArrival()
		}
		for _, seek := range t.seeks {
			c.trackOn(t.channelNamed(seek.Channel)).addReplay(seek)
		}
		for _, k := range c.tracks {
			k.learnFromDeliveries()
		}
	}
}

// addArrival adds the stay that begins when the topic passes the message on: to the channels that
// exist, or else to the first one.
func (k *track) addArrival() {
	ch, v := k.channel, k.visible
	if k.isForeign() {
		return
	}
	s := &stay{entered: v, since: never, fresh: true}
	othersFrom, claimedBy := k.claimByOthers()
	createdFrom, createdBy := ch.existence(v)
	switch {
	case ch.name == "":
		if claimedBy > v.from || k.stored.from < v.from {
			s.entered.from, s.since = k.stored.from, v.to
			k.addStay(s)
			s.mayLeave = min(s.mayLeave, othersFrom)
			s.leaves(max(claimedBy, v.to), BeforeChannel, "passed on to a channel")
		}
		return
	case k.only == ch && k.origin != unclear, createdBy <= v.from:
		s.since = v.to
	case createdFrom > max(v.to, claimedBy) || createdFrom == never:
		return
	default:
		s.entered = span{max(v.from, createdFrom), max(v.to, min(createdBy, claimedBy))}
		if max(v.to, createdBy) < othersFrom {
			s.since = s.entered.to
		}
	}
	k.addStay(s)
}

// existence returns the earliest time from the start of a span on at which the channel may exist,
// and the time by which it has surely existed at or after every instant of the span. The latter is
// the span's start if it existed throughout.
func (ch *channel) existence(s span) (from, by int64) {
	if ch.exists.must(s.from, s.to, isSet) {
		return s.from, s.from
	}
	by = never
	for _, w := range ch.exists.during(s.from, never) {
		if w.sure && w.value && firstPossible(ch.knownFrom(w.from), ch.deletions) > max(w.to, s.to) {
			by = min(by, max(w.to, s.to))
		}
	}
	return ch.exists.firstMay(s.from, never, isSet), by
}

// claimByOthers returns when another channel may first have had the message, and by when one surely
// has.
func (k *track) claimByOthers() (from, by int64) {
	from, by = never, never
	for _, other := range k.topic.namedChannels() {
		if other != k.channel {
			f, b := other.existence(k.visible)
			from, by = min(from, f), min(by, b)
		}
	}
	return from, by
}

// addReplay adds the stay that a seek may begin.
func (k *track) addReplay(seek *request) {
	p, ch := k.placeIn(seek), k.channel
	if k.isForeign() {
		p.covered = k.mayLeakBy(seek, p)
	}
	if !p.covered {
		return
	}
	if !k.mayBeStored(seek.from) {
		ch.Trimmed++
		return
	}
	s := &stay{entered: seek.span, seek: seek, since: never, fresh: !k.mayHold(seek.from, seek.to)}
	if seek.sure && p.isCovered() && (k.only == nil && k.mustBeStored(seek.span) || k.mustHold(seek.from, seek.to) != nil) {
		s.since = seek.to
	}
	k.addStay(s)
}

// mayLeakBy reports whether a seek may give the channel a message that is private to another. At feature level 2
// it can. A time in the future stands for the end of the partition as the proposer saw it, so that seek
// also passes over the messages that are stored until it is applied.
func (k *track) mayLeakBy(seek *request, p placement) bool {
	isTime := seek.To.Kind == queue.AtTime || seek.To.Kind == queue.AtAge
	may, _ := k.mayMove(seek)
	isStoredMeanwhile := may && isTime && k.visible.from <= seek.to && k.visible.to >= seek.from
	return k.channel.levelAt(k.stored.from).Least < 3 && (p.covered || isStoredMeanwhile)
}

func (k *track) addStay(s *stay) {
	if !k.stored.sure || k.origin == unclear {
		s.since = never
	}
	k.findPossibleExits(s)
	k.findSureExit(s)
	k.stays = append(k.stays, s)
}

// findPossibleExits applies the manual's rule: a message leaves a channel only because a consumer
// finished it, a limit removed it, or a request named it.
func (k *track) findPossibleExits(s *stay) {
	ch, t, from := k.channel, k.topic, s.entered.from
	s.mayExpire, s.mayDie = k.mayExpireFrom(s), k.mayDieFrom(from)
	s.mayBeDiscarded = min(firstPossible(from, ch.empties), firstPossible(k.stored.from, k.removals()))
	s.mayLeave = min(s.mayExpire, s.mayDie, ch.sampledFrom(from), firstPossible(from, ch.deletions), firstPossible(k.stored.from, t.deletions))
	if at := firstPossible(k.stored.from, t.empties); ch.name == "" || s.seek == nil && at <= s.entered.to {
		s.mayBeDiscarded = min(s.mayBeDiscarded, at)
	}
	if at := k.redrivenAwayFrom(k.stored.from); at < never && k.mayHaveReturned() {
		s.mayBeDiscarded = min(s.mayBeDiscarded, at)
	}
	for _, a := range k.answers {
		if a.finishes && k.mayFinish(a, from) {
			s.mayLeave = min(s.mayLeave, a.from)
		}
	}
	for _, seek := range ch.seeks {
		if seek != s.seek && seek.to >= from && k.placeIn(seek).before && !ch.claimsNoSkips(seek) &&
			(s.seek != nil && k.dueFrom(0) <= seek.to || s.mayLeave < seek.from || ch.maySkip(seek, k.storedCopy)) {
			s.mayBeDiscarded = min(s.mayBeDiscarded, seek.from)
		}
	}
	s.mayLeave = min(s.mayLeave, s.mayBeDiscarded)
}

// mayFinish reports whether a FIN may end a stay that began at the given time or later.
func (k *track) mayFinish(a *answer, from int64) bool {
	if a.to < from || a.refused && !k.channel.disturbances.touches(a.from, a.to) {
		return false
	}
	return a.to >= a.conn.ending.from || slices.ContainsFunc(k.leases, func(l *lease) bool { return l.conn == a.conn && l.at >= from && l.sent <= a.to })
}

// findSureExit finds the first event after which the message is surely gone.
func (k *track) findSureExit(s *stay) {
	ch, t := k.channel, k.topic
	s.goneBy = never
	s.leaves(firstCertain(-never, k.removals()), RemovedDelivered, "cancelled or deleted")
	s.leaves(firstCertain(k.stored.to, t.deletions), DiscardedDelivered, "deleted with its topic")
	s.leaves(firstCertain(s.entered.to, ch.deletions), DiscardedDelivered, "deleted with its channel")
	s.leaves(firstCertain(s.entered.to, ch.empties), DiscardedDelivered, "discarded by /channel/empty")
	if by := firstCertain(k.stored.to, t.empties); s.seek == nil && (by < s.entered.from || ch.name == "") {
		s.leaves(by, DiscardedDelivered, "discarded by /topic/empty")
	}
	for _, seek := range ch.seeks {
		if (seek.from >= s.entered.to || s.seek == nil && seek.Op == queue.CreateChannel && seek.to >= s.entered.to) && k.placeIn(seek).isBefore() && ch.mustSkip(seek) {
			s.leaves(seek.to, DiscardedDelivered, "skipped by a seek")
		}
	}
	for _, l := range k.leases {
		if l.at < s.entered.from || s.seek != nil && l.decided <= s.entered.to && !s.fresh {
			continue
		}
		if a := l.finish(s); a != nil {
			s.leaves(a.to, FinishedReturned, "finished")
		}
		if by := ch.settledBy(l.movedBy()); l.isLast(by) && k.soughtFrom(l.decided, nil) > by {
			s.leaves(by, RetriedTooOften, "given up after its last attempt")
		}
	}
	s.leaves(k.expiredBy(s), ExpiredDelivered, "too old")
	s.leaves(k.returnedBy(), CountedTwice, "taken by a redrive")
	if s.seek == nil {
		for _, letter := range k.letters() {
			s.leaves(letter.stored.to, CountedTwice, "moved to the dead-letter topic")
		}
	}
}

// finish returns the FIN that has surely ended a delivery and has been committed, or nil.
func (l *lease) finish(s *stay) *answer {
	k, ch := l.track, l.track.channel
	for _, a := range k.answers {
		// The broker reports a FIN that fails, so one without an error has finished the message.
		heard := l.conn.arrivesBy(a.to)
		if a.finishes && a.conn == l.conn && a.from >= l.at && !a.mayBeRefused && heard < min(l.conn.ending.from, ch.end) &&
			(a == l.answer || a.to < l.timeout.from || l.conn.OverHTTP) &&
			!k.disturbances.touches(l.sent, max(heard, a.from+ch.commit)) && k.soughtFrom(l.decided-ch.transit, s.seek) > a.to+ch.commit {
			return a
		}
	}
	return nil
}

// learnFromDeliveries uses each delivery as proof that the message was on the channel.
func (k *track) learnFromDeliveries() {
	for _, l := range k.leases {
		explains := func(s *stay) bool { return s.entered.from <= l.at && l.decided <= s.goneBy }
		if countIf(k.stays, explains) != 1 {
			continue
		}
		s := k.stays[slices.IndexFunc(k.stays, explains)]
		if s.since = min(s.since, l.at); s.mayLeave < l.decided && !k.channel.disturbances.touches(s.mayLeave, l.at) && k.soughtFrom(s.mayLeave, s.seek) > l.at {
			s.mayLeave = l.decided
		}
	}
}
