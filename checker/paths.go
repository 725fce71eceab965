package checker

import "math"

// This file maps what a delivery depends on to the scopes whose excuses count for it. Each
// redelivery needs an excuse after the previous delivery, so that one cause cannot explain
// two.

// deliveryPath is the route of a delivery: a broker, a consumer and the link between them.
// It also holds the time from which excuses on that route matter.
type deliveryPath struct {
	by     *consumer
	broker int
	since  int64
}

// onPath returns those of the given causes that affected the broker, its leader, the link
// or the consumer of any of the paths.
func (r *run) onPath(of excuseCause, ways ...deliveryPath) (found excuseCause) {
	for _, w := range ways {
		found |= w.by.onLink(w.broker, w.since, of) | r.onSource(w.broker, w.since, of)
	}
	return found
}

// onLink returns those of the given causes that affected the consumer, or its link to a
// broker, since time t.
func (by *consumer) onLink(broker int, t int64, of excuseCause) excuseCause {
	return by.since(t, of) | by.links.since(broker, t, of)
}

// onSource returns those of the given causes that affected a broker, or the leaders whose
// messages it delivers, since time t. An election has the effect of a lost connection.
func (r *run) onSource(broker int, t int64, of excuseCause) excuseCause {
	found := r.onBrokers.since(broker, t, of) | r.onPartition.since(t, election.when(of&lost != 0))
	for _, x := range r.leadership.leaders {
		found |= r.onBrokers.since(x.broker, t, of)
	}
	return found
}

// onStream returns those of the given causes that affected any consumer of the channel s,
// its link or a broker since time t. If the broker of conn has been leader since t, and no
// other broker can have had the channel's messages, other brokers are ignored.
func (r *run) onStream(s *stream, conn *connection, t int64, of excuseCause) excuseCause {
	leader := anyBroker
	if conn.steadySince(t) && !r.leadership.relays() {
		leader = conn.broker
	}
	found := r.onSource(leader, t, of)
	for _, by := range s.consumers {
		found |= by.onLink(leader, t, of)
	}
	return found
}

// disrupted returns the disruptions of any broker, and of the consumers of s and their
// links, between from and to. What a consumer does on purpose does not count.
func (r *run) disrupted(s *stream, from, to int64) excuseCause {
	const of = anyDisruption &^ (resting | notReading | channelEmptied)
	found := r.onBrokers.any.during(from, to, of) | r.onPartition.during(from, to, election)
	for _, by := range s.consumers {
		found |= by.during(from, to, of) | by.links.any.during(from, to, of)
	}
	return found
}

func (r *run) disruptedSince(s *stream, t int64) excuseCause { return r.disrupted(s, t, math.MaxInt64) }

// leaseOver reports whether a message received at time t may have timed out by the given
// end time.
func (r *run) leaseOver(t, end int64) bool { return end >= r.leaseEnd(t) }

// leaseEnd returns the earliest time for which leaseOver is true.
func (r *run) leaseEnd(t int64) int64 { return r.earliestTimeout(t, r.lease()) }

// earliestTimeout returns the earliest time at which a message received at time t may time
// out. The broker starts the timeout when it sends the message, which is earlier than t.
// With real processes, up to a quarter of the timeout is allowed for that difference.
func (r *run) earliestTimeout(t, timeout int64) int64 {
	if !r.cfg.Exact {
		t -= transitAllowance(timeout)
	}
	return t + timeout*9/10
}

// transitAllowance returns the part of a timeout that may pass before a real consumer has the message.
func transitAllowance(timeout int64) int64 { return min(noticeLag, timeout/4) }

// lease returns the message timeout. If the plan has none, it returns one second, the
// shortest timeout that systems support.
func (r *run) lease() int64 {
	if r.cfg.MsgTimeout > 0 {
		return r.cfg.MsgTimeout
	}
	return 1_000_000_000
}
