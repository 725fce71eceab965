package model

import (
	"slices"

	"pestle/history/queue"
)

// protectsPulls reports whether all brokers surely give pulls the protections that consumers with a RDY
// count have. Release 0.4.0 does not, and real processes below feature level 4 may run it.
func (ch *channel) protectsPulls(at int64) bool { return ch.Exact || ch.levelAt(at).Least >= 4 }

// inBatchWith reports whether an HTTP worker got another message that meets a condition in the same pull.
func (l *lease) inBatchWith(meets func(*lease) bool) bool {
	return l.conn.OverHTTP && slices.ContainsFunc(l.conn.leases, func(o *lease) bool { return o != l && o.pull == l.pull && meets(o) })
}

// mayBeSpared reports whether the delivery's timeout may be no failure, because it would be the last
// and another message of its pull was unanswered.
func (l *lease) mayBeSpared() bool {
	k := l.track
	return l.inBatchWith(func(o *lease) bool { return o.answer == nil || o.answer.to >= l.timeout.from }) &&
		k.channel.policy.may(l.decided, l.endsBy, func(p queue.Policy) bool { return hasDeadLetters(p) && k.mostFailuresBy(l.endsBy) >= p.MaxAttempts })
}

// diedInBatch reports whether a dead letter surely comes from a timeout that had to be spared.
func (k *track) diedInBatch(letter *storedCopy) bool {
	if len(k.leases) == 0 || len(k.stays) != 1 {
		return false
	}
	ch, l := k.channel, k.leases[len(k.leases)-1]
	return l.timedOut && ch.protectsPulls(l.sent) && l.inBatchWith(func(o *lease) bool { return o.timedOut }) &&
		len(ch.policy.during(l.decided, letter.stored.to)) == 1 && !ch.isBlind(l.sent, letter.stored.to) && !ch.disturbances.touches(l.sent, letter.stored.to)
}

// checkReceipts checks that a worker cannot answer a message that has gone to another consumer since.
func (k *track) checkReceipts() {
	ch := k.channel
	for _, a := range k.answers {
		if !a.conn.OverHTTP || a.mayBeRefused || a.conn.arrivesBy(a.to) >= min(a.conn.closedAt, ch.end) {
			continue
		}
		var own, last *lease
		for _, l := range k.leases {
			if l.at > a.from {
				break
			}
			if last = l; l.conn == a.conn {
				own = l
			}
		}
		if own != nil && last.follows(own) && k.takenBackFrom(own.decided) > a.to && !ch.disturbances.touches(own.sent, a.conn.arrivesBy(a.to)) {
			ch.report(WronglyAccepted, a.from, "%s was delivered to %s at %s, but the %s of its earlier holder %s succeeded at %s", k, last.conn.Client, moment(last.at), a.Verb, a.conn.Client, moment(a.from))
		}
	}
}

// window returns the most messages that the connection may hold after a delivery, given its timeouts
// since it last answered a message.
func (l *lease) window() int64 {
	c, ch := l.conn, l.conn.channel
	if c.OverHTTP || len(c.pulls) > 0 && !ch.protectsPulls(c.openedAt) || ch.levelAt(c.openedAt).Least < 3 {
		return never
	}
	answered, asked, timeouts := c.openedAt, int64(0), 0
	for _, e := range c.events {
		if e.at > l.at {
			break
		}
		switch r := e.record.(type) {
		case *queue.Answer:
			answered = e.at
		case *queue.Ready:
			asked = max(asked, int64(r.Count))
		case *queue.Pull:
			asked = max(asked, int64(r.Count+l.index)) // it may hold any of its earlier messages
		}
	}
	answered = c.arrivesBy(answered)
	for _, o := range c.leases[:l.index] {
		if o.timedOut && o.timeout.from > answered && o.timeout.to < l.decided && ch.policy.must(ch.knownFrom(o.decided), l.at, hasRetries) && !ch.disturbances.touches(o.sent, l.at) {
			timeouts++
		}
	}
	if timeouts == 0 {
		return never
	}
	return max(1, asked>>timeouts)
}
