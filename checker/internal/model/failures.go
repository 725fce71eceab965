package model

import (
	"slices"

	"pestle/history/queue"
)

// possibleFailures returns the earliest times of all failures that the broker may have counted since
// a time, in order.
func (k *track) possibleFailures(since int64) (failures []int64) {
	ch := k.channel
	type abandonment struct {
		at, timeout int64
		alone       bool
	}
	var abandoned []abandonment
	for _, l := range k.leases {
		at := l.mayFailFrom()
		if at < never && l.at >= since {
			failures = append(failures, at)
		}
		if (l.answer == nil || l.excuse != 0) && l.conn.ending.from <= ch.settledBy(l.endsBy) {
			// Only the consumer's node may know of a TOUCH, so the first timeout can apply again.
			timeout := min(l.timeout.from, max(l.conn.ending.from, l.sent+l.conn.shortestTimeout(l.sent)))
			abandoned = append(abandoned, abandonment{l.conn.ending.from, timeout, at == never && l.at >= since && !l.hadCompany()})
		}
	}
	since = max(since, k.dueFrom(0), k.allSeenUntil())
	for _, b := range ch.blind {
		if b.to < since || len(failures)+len(abandoned) >= mostFailures || k.isHeldThrough(b.span) {
			continue
		}
		abandoned = append(abandoned, abandonment{max(b.from, since), max(b.from, since) + b.shortest, true})
		for at := max(b.served.from, since) + b.shortest; at <= b.served.to && len(failures) < mostFailures; at += b.shortest {
			failures = append(failures, at)
		}
	}
	sortBy(abandoned, func(a abandonment) int64 { return a.at })
	for i, a := range abandoned {
		if a.alone && (i > 0 || len(abandoned) > 1 && abandoned[1].at <= ch.settledBy(a.at)) { // the first disconnection is no failure
			failures = append(failures, a.timeout)
		}
	}
	slices.Sort(failures)
	return failures
}

// allSeenUntil returns the time up to which the attempt counts claim that the consumers have read
// every delivery of the message.
func (k *track) allSeenUntil() (until int64) {
	ch := k.channel
	for i, l := range k.leases {
		if l.attempts != i+1 || k.soughtFrom(k.stored.from, nil) <= l.at || ch.policy.may(l.decided, l.at, func(p queue.Policy) bool { return p.MaxReportedAttempts == l.attempts }) {
			break
		}
		if until = l.decided; l.excuse != 0 {
			break
		}
	}
	return until
}

// isHeldThrough reports whether a known delivery was surely in flight throughout a span.
func (k *track) isHeldThrough(s span) bool {
	return slices.ContainsFunc(k.leases, func(l *lease) bool { return l.excuse == 0 && l.at <= s.from && s.to < l.heldUntil })
}

// mostFailures limits the unseen failures that are listed for one message. It is far above every
// max_attempts that the generator draws.
const mostFailures = 256

// mayFailFrom returns the earliest time at which a delivery may have failed while its connection
// lasted, or never.
func (l *lease) mayFailFrom() int64 {
	at := never
	if l.answer == nil && l.timeout.from <= l.conn.servedUntil && !l.isAnsweredInTime() {
		at = l.timeout.from
	}
	for _, a := range l.track.answers {
		if a.fails && a.mayReach(l) && (l.answer == nil || l.answer == a) {
			at = min(at, max(a.from, l.sent))
		}
	}
	return at
}

// isAnsweredInTime reports whether the delivery has ended, in whatever way, before its timeout.
func (l *lease) isAnsweredInTime() bool {
	return slices.ContainsFunc(l.track.answers, func(a *answer) bool {
		return a.conn == l.conn && a.ends && a.from >= l.at && a.to < min(l.timeout.from, l.conn.ending.from)
	})
}

// hadCompany reports whether the consumer surely held another message of the partition when its
// connection ended.
func (l *lease) hadCompany() bool {
	c, ch := l.conn, l.conn.channel
	return l.excuse == 0 && ch.levelAt(l.sent).Least >= 3 && slices.ContainsFunc(c.leases, func(o *lease) bool {
		return o.track != l.track && o.excuse == 0 && o.timeout.from > c.ending.to && o.track.takenBackFrom(o.decided) > c.ending.to &&
			!slices.ContainsFunc(o.track.answers, func(a *answer) bool { return a.ends && a.mayReach(o) })
	})
}

// mostFailuresBy returns the number of failures that the message may have had up to a time.
func (k *track) mostFailuresBy(t int64) int {
	n, _ := slices.BinarySearch(k.failures, t+1)
	return n
}

func hasRetries(p queue.Policy) bool { return p.Retries }

// countSureFailures sets lease.failures.
func (k *track) countSureFailures() {
	ch, count := k.channel, 0
	for i, l := range k.leases {
		from := l.decided
		if i > 0 {
			from = min(from, k.leases[i-1].decided)
		}
		if i > 0 && !l.follows(k.leases[i-1]) || k.mayRestart(from, l.endsBy) {
			count = 0
		}
		switch {
		case !ch.policy.must(from, l.endsBy, hasRetries):
			count = 0
		case l.hasFailed() && l.isCommitted():
			count++
		}
		l.failures = count
	}
}

func (l *lease) hasFailed() bool {
	return l.timedOut && !l.mayBeSpared() || l.answer != nil && l.answer.fails
}

// isCommitted reports whether the end of a delivery survives all later faults and seeks.
func (l *lease) isCommitted() bool {
	return l.excuse == 0 && l.track.soughtFrom(l.decided, nil) > l.endsBy+l.conn.channel.commit
}

// isLast reports whether the delivery has surely used up the message's attempts, under every
// policy until the given time.
func (l *lease) isLast(until int64) bool {
	return l.isRejected(until) || l.hasFailed() && l.conn.channel.policy.must(l.decided, max(until, l.endsBy), func(p queue.Policy) bool {
		return p.MaxAttempts > 0 && l.failures >= p.MaxAttempts
	})
}
