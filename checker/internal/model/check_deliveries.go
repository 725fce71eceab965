package model

import (
	"slices"

	"pestle/history/queue"
)

// checkDeliveries checks that each delivery was allowed when it came.
func (ch *channel) checkDeliveries() {
	for _, k := range ch.tracks {
		k.checkReceipts()
		for i, l := range k.leases {
			if ch.Deliveries++; !k.checkPresence(l.decided, l.at, "delivered") {
				break
			}
			if firstCertain(-never, k.removals()) < l.at-ch.transit {
				ch.RemovedExempt++
			}
			l.checkTime()
			l.checkAttempts()
			l.checkRefusals()
			if i > 0 && l.follows(k.leases[i-1]) {
				l.checkRetry(k.leases[i-1])
			}
		}
	}
	for _, c := range ch.connections {
		c.checkCredit()
		c.checkPulls()
	}
	ch.checkRetryingLimit()
	ch.checkSelfPause()
}

func (l *lease) checkTime() {
	k, ch := l.track, l.track.channel
	ch.UsesRetries = ch.UsesRetries || ch.policy.may(l.at, l.at, hasRetries)
	switch due := k.stored.from + k.delay() - 2*millisecond; {
	case k.origin == published && l.at < due:
		ch.report(BeforeDue, l.at, "%s was delivered at %s, %s before its delay of %s had passed", k, moment(l.at), length(due-l.at), length(k.delay())).
			Excuse = ch.WrongClock(k.stored.from, l.at, due-l.at)
	case ch.paused.must(l.decided, l.at, isSet):
		ch.report(WhilePaused, l.at, "%s was delivered at %s, while the channel was paused", k, moment(l.at))
	case k.isTooOld(l.decided, l.at):
		ch.report(ExpiredDelivered, l.at, "%s was stored by %s and delivered at %s, when it had exceeded its time to live or max_age", k, moment(k.stored.to), moment(l.at))
	}
}

// checkRetry checks the wait since the previous delivery, and that attempts were left.
func (l *lease) checkRetry(previous *lease) {
	k, ch := l.track, l.track.channel
	if k.mayRestart(previous.decided, l.at) || k.takenBackFrom(previous.decided) <= min(l.at, previous.committedBy()+ch.transit) {
		return
	}
	excuse := previous.resets.during(previous.sent, min(l.at, previous.committedBy()))
	if a := previous.answer; a != nil && a.finishes && a.from <= l.at {
		ch.report(FinishedReturned, l.at, "%s was finished at %s, but was delivered again at %s", k, moment(a.from), moment(l.at)).Excuse = excuse
		return
	}
	due := previous.returnsFrom()
	if excuse == 0 || !previous.resets.touches(previous.sent, due) { // a later reset cannot excuse an early retry
		ch.Retries++
	} else {
		ch.RetriesExempt++
	}
	switch {
	case previous.isLast(l.at):
		ch.report(RetriedTooOften, l.at, "%s was delivered at %s, although it had used up its attempts with %d failures", k, moment(l.at), previous.failures)
	case l.at < due:
		ch.report(RetriedEarly, l.at, "%s was delivered at %s and again at %s, %s before its timeout, requeue delay or backoff had passed", k, moment(previous.at), moment(l.at), length(due-l.at)).
			Excuse = excuse | ch.WrongClock(previous.sent, l.at, due-l.at)
	}
}

// returnsFrom returns the earliest time at which the message may be delivered again, if no reset or
// request interferes.
func (l *lease) returnsFrom() int64 {
	ch := l.track.channel
	after := func(at int64, a *answer) int64 {
		if len(ch.policy.during(l.decided, l.movedBy())) > 1 && l.track.mayBeGivenUpFrom(l.sent, anyPolicy) <= l.endsBy {
			return at // no backoff follows a last attempt, even if a new policy allows another
		}
		least, _ := ch.policy.bounds(l.decided, l.overBy(), func(p queue.Policy) int64 {
			least, _ := wait(p, a, l.failures)
			return least
		})
		return at + max(0, least-2*millisecond)
	}
	if l.answer != nil {
		return after(l.answer.from, l.answer)
	}
	first := after(l.timeout.from, nil)
	if l.mayBeSpared() {
		first = l.timeout.from
	}
	if l.conn.ending.from <= l.overBy() {
		first = min(first, l.conn.ending.from)
	}
	for _, a := range l.track.answers {
		if a.ends && !a.finishes && a.mayReach(l) {
			first = min(first, after(a.from, a))
		}
	}
	return first
}

// checkAttempts checks the attempt count, which is the number of deliveries since the last seek.
func (l *lease) checkAttempts() {
	k, ch := l.track, l.track.channel
	from := k.restartedBefore(l.decided)
	// A seek that keeps the message may count a delivery that never reached its consumer.
	keeps := func(s *request) bool { return s.overlaps(span{from, l.at}) && k.placeIn(s).before }
	least, most := int64(1), int64(countIf(ch.seeks, keeps))
	for _, o := range k.leases {
		if o.at >= from && !o.follows(l) {
			most++
		}
		if l.follows(o) && !k.mayRestart(o.decided, l.at) && !ch.disturbances.touches(o.sent, min(l.at, o.at+ch.commit)) && k.soughtFrom(o.decided, nil) > o.at+ch.commit {
			least = max(least, int64(o.attempts)+1)
		}
	}
	if ch.isBlind(from, l.at) || ch.disturbances.touches(from, l.at) || k.soughtFrom(from, nil) <= l.at && from == k.stored.from {
		most = never
	}
	lowest, highest := ch.policy.bounds(l.decided, l.at, func(p queue.Policy) int64 { return min(orNever(int64(p.MaxReportedAttempts)), 1<<16-1) })
	if least, most = min(least, lowest), min(most, highest); int64(l.attempts) < least || int64(l.attempts) > most {
		ch.report(WrongAttempts, l.at, "%s was delivered at %s with the attempt count %d, which must be from %d to %d", k, moment(l.at), l.attempts, least, most)
	}
}

// checkRefusals checks that the broker accepts the answers for a message in flight, and a late FIN
// from its last holder.
func (l *lease) checkRefusals() {
	k, ch := l.track, l.track.channel
	for _, a := range k.answers {
		if a.refused && (a.reached == l || l.mustAcceptLate(a)) {
			ch.report(WronglyRefused, a.from, "%s was delivered at %s, and its %s at %s failed", k, moment(l.at), a.Verb, moment(a.from)).
				Excuse = ch.disturbances.during(l.sent, a.to)
		}
	}
}

func (l *lease) mustAcceptLate(a *answer) bool {
	k, ch := l.track, l.track.channel
	return a.finishes && a.conn == l.conn && (!l.conn.OverHTTP || ch.protectsPulls(l.sent)) && l.timedOut && a.from > l.at && ch.levelAt(l.sent).Least >= 3 &&
		k.mustHold(l.at, a.to) != nil && k.mayBeGivenUpFrom(l.sent, anyPolicy) > a.to && k.takenBackFrom(l.decided) > a.to && !ch.isBlind(l.sent, a.to) &&
		ch.policy.must(l.decided, a.to, hasRetries) &&
		!slices.ContainsFunc(k.leases, func(o *lease) bool { return o != l && !l.follows(o) && o.sent <= a.to }) &&
		!slices.ContainsFunc(k.answers, func(o *answer) bool { return o != a && o.ends && o.mayReach(l) && o.from <= a.from })
}

// checkCredit checks that the connection never holds more messages than its RDY count and window, and gets
// none while it holds its max_in_flight_bytes.
func (c *connection) checkCredit() {
	ch := c.channel
	var held []*lease
	for _, l := range c.leases {
		held = append(slices.DeleteFunc(held, func(o *lease) bool { return o.heldUntil <= l.at || o.track == l.track }), l)
		_, most := c.ready.bounds(c.sentAfter(c.sentAfter(l.at)), l.at, func(n int64) int64 { return n })
		if int64(len(held)) > most {
			ch.report(OverLimit, l.at, "%s was delivered at %s to connection %d, which then held %d messages with a RDY count of %d", l.track, moment(l.at), c.Conn, len(held), most)
			return
		}
		if len(held) > 1 && int64(len(held)) > l.window() {
			ch.report(OverLimit, l.at, "%s was delivered at %s to connection %d, which then held %d messages although its timeouts allowed %d", l.track, moment(l.at), c.Conn, len(held), l.window())
			return
		}
		bytes := 0
		for _, o := range held[:len(held)-1] {
			bytes += o.size
		}
		if c.MaxBytes > 0 && int64(bytes) >= c.MaxBytes {
			ch.report(OverLimit, l.at, "%s was delivered at %s to connection %d, which already held %d bytes with a limit of %d", l.track, moment(l.at), c.Conn, bytes, c.MaxBytes)
			return
		}
	}
}

// checkRetryingLimit checks that a partition delivers only retries once it has its share of
// max_retrying.
func (ch *channel) checkRetryingLimit() {
	var failed []*lease
	for _, l := range ch.leases {
		k := l.track
		_, limit := ch.policy.bounds(l.decided, l.at, func(p queue.Policy) int64 { return orNever(int64(p.MaxRetrying)) })
		if limit > int64(len(ch.tracks)) {
			continue
		}
		failed = slices.DeleteFunc(failed, func(o *lease) bool {
			return o.track.mustHold(o.at, l.at) == nil || o.track.mayBeGivenUpFrom(o.sent, anyPolicy) <= l.at ||
				o.track.soughtFrom(o.decided, nil) <= l.at || !ch.policy.must(o.decided, l.at, hasRetries)
		})
		partitions, _ := ch.topic.partitions(ch.knownFrom(l.decided), l.at)
		n := countIf(failed, func(o *lease) bool { return o.endsBy < l.decided && o.track.mayShare(k.storedCopy) })
		if int64(n*partitions) >= limit && l == k.leases[0] && l.attempts == 1 && ch.levelAt(l.decided).Least >= 3 && !ch.isBlind(k.stored.from, l.at) {
			ch.report(OverLimit, l.at, "%s was first delivered at %s, when %d failed messages of its partition had reached max_retrying", k, moment(l.at), n).
				Excuse = ch.disturbances.during(k.stored.from, l.at)
		}
		if l.failures > 0 && !slices.ContainsFunc(failed, func(o *lease) bool { return o.track == k }) {
			failed = append(failed, l)
		}
	}
}

// checkSelfPause checks that a channel stops once it has had pause_after_dead dead letters within
// pause_window.
func (ch *channel) checkSelfPause() {
	var deaths []*lease
	for _, l := range ch.leases {
		if !l.isCommitted() || !l.isLast(l.endsBy+ch.commit) || len(l.track.letters()) == 0 || len(l.track.stays) != 1 {
			continue
		}
		deaths = append(deaths, l)
		p := ch.policy.during(l.at, l.at)[0].value
		if p.PauseAfterDead <= 0 || len(deaths) < p.PauseAfterDead {
			continue
		}
		all := span{never, 0}
		for _, d := range deaths[len(deaths)-p.PauseAfterDead:] {
			all = span{min(all.from, d.sent), max(all.to, d.movedBy())}
		}
		pausedBy := all.to + 2*ch.commit
		if all.to-all.from >= p.PauseWindow || len(ch.policy.during(all.from, pausedBy)) > 1 || ch.disturbances.touches(all.from, pausedBy) {
			continue
		}
		for _, o := range ch.leasesIn(pausedBy, never) {
			if slices.ContainsFunc(ch.paused.writes, func(w write[bool]) bool { return w.overlaps(span{all.from - ch.commit, o.at}) }) {
				break
			}
			if o.decided > pausedBy {
				ch.report(WhilePaused, o.at, "%s was delivered at %s, although the channel had reached pause_after_dead by %s", o.track, moment(o.at), moment(all.to))
				return
			}
		}
	}
}
