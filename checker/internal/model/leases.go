package model

import (
	"pestle/history/queue"
)

// track is one copy of a message on one channel.
type track struct {
	*storedCopy
	channel *channel

	leases   []*lease  // by time
	answers  []*answer // by time
	failures []int64   // the earliest times of all failures that it may have had, in order
	stays    []*stay
	unrest        // that reaches its deliveries and their answers
	lost     bool // it has been reported as missing
}

func (k *track) String() string { return k.storedCopy.String() + " on " + k.channel.String() }

// lease is one delivery.
type lease struct {
	track    *track
	conn     *connection
	index    int // in conn.leases
	pull     int // number of the connection's pulls so far
	attempts int
	size     int

	decided, sent, at int64 // the earliest state and time at which it was sent, and when it was read

	resets periods // when the leader may have forgotten it, or its answer

	// The remaining fields hold if no fault interfered.
	timeout   span    // when it times out, unless it ends otherwise
	heldUntil int64   // until then it is surely in flight
	endsBy    int64   // by then it has surely been answered or has timed out
	answer    *answer // the answer that has surely ended it, or nil
	timedOut  bool    // it has surely timed out
	excuse    Excuse  // the faults that may have interfered
	failures  int     // the failures that the broker has surely counted, up to and including this one
}

// followLeases works out how each delivery ended.
func (t *topic) followLeases() {
	for _, ch := range t.channels.all {
		for _, c := range ch.connections {
			c.addLeases()
		}
		sortBy(ch.leases, func(l *lease) int64 { return l.at })
		for _, l := range ch.leases {
			l.track.leases = append(l.track.leases, l)
		}
		for _, k := range ch.tracks {
			k.findDisturbances()
			sortBy(k.answers, func(a *answer) int64 { return a.from })
			for _, l := range k.leases {
				l.findEnd()
			}
		}
		for _, k := range ch.tracks {
			k.failures = k.possibleFailures(k.visible.from)
			k.countSureFailures()
		}
	}
}

func (c *connection) addLeases() {
	ch, pulls := c.channel, 0
	for _, e := range c.events {
		switch r := e.record.(type) {
		case *queue.Pull:
			pulls++
		case *queue.Delivery:
			if k := ch.trackAt(r.Pos); k != nil && k.number == r.Number { // otherwise two messages share an ID, and topic.see has reported that
				l := &lease{track: k, conn: c, index: len(c.leases), pull: pulls, attempts: r.Attempts, size: r.Size, at: e.at, resets: ch.disturbances}
				inTime := c.decidedAfter(e.at)
				l.decided = min(e.at, max(c.delays.before(inTime, ch.overdue), k.stored.from))
				l.sent = max(l.decided, inTime, c.openedAt)
				c.leases, ch.leases = append(c.leases, l), append(ch.leases, l)
			}
		case *queue.Answer:
			if k := ch.trackAt(r.Pos); k != nil {
				k.answers = append(k.answers, &answer{Answer: r, meaning: meaningOf(r.Verb), span: span{e.at, c.arrivesBy(e.at)}, conn: c})
			}
		case *queue.Rejected:
			if k := ch.trackAt(r.Pos); k != nil {
				k.addAnswerError(c, r, e.at)
			}
		}
	}
}

// mayReach reports whether an answer may have been applied to a delivery.
func (a *answer) mayReach(l *lease) bool {
	return a.conn == l.conn && a.to >= l.sent && (a.reached == nil || a.reached == l || a.reached.excuse != 0)
}

// findEnd matches a delivery with its answers. The track's earlier deliveries must have theirs.
func (l *lease) findEnd() {
	k, c, ch := l.track, l.conn, l.track.channel
	l.timeout = span{l.sent + c.shortestTimeout(l.sent), l.at + c.MsgTimeout + ch.wakeUp}
	l.heldUntil = min(c.ending.from, k.takenBackFrom(l.decided))
	for _, a := range k.answers {
		if !a.mayReach(l) || a.from > l.timeout.to {
			continue
		}
		timely := a.from >= l.at && a.to < min(l.heldUntil, l.timeout.from)
		if timely {
			a.reached = l
		}
		if !a.ends {
			if l.timeout.to = max(l.timeout.to, a.to+c.MsgTimeout+ch.wakeUp); timely {
				l.timeout.from = max(l.timeout.from, a.from+c.shortestTimeout(a.from))
			}
			continue
		}
		if l.heldUntil = min(l.heldUntil, a.from); timely {
			l.answer = a
			break
		}
	}
	l.timedOut = l.answer == nil && l.heldUntil > l.timeout.to
	if l.heldUntil, l.endsBy = min(l.heldUntil, l.timeout.from), l.timeout.to; l.answer != nil {
		l.endsBy = l.answer.to
	}
	l.excuse = k.disturbances.during(l.sent, l.endsBy-ch.transit+ch.commit)
}

// overBy returns when a delivery has surely ended, even if faults have held up its timeout.
func (l *lease) overBy() int64 {
	if l.answer != nil {
		return l.endsBy
	}
	return l.track.disturbances.after(l.at, l.endsBy-l.at)
}

// committedBy returns when the end of a delivery is committed, unless a leader has forgotten it.
func (l *lease) committedBy() int64 {
	ch := l.track.channel
	return l.track.disturbances.after(l.overBy()-ch.transit, ch.commit)
}

// takenBackFrom returns the first time from t on at which a request may take the message away from
// its consumer.
func (k *track) takenBackFrom(t int64) int64 {
	ch := k.channel
	t -= ch.transit // the consumer's node learns of it from the leader
	return min(firstPossible(t, ch.deletions, ch.empties, k.removals()), k.soughtFrom(t, nil), k.redrivenAwayFrom(t))
}

// removals returns the requests that may cancel or delete the copy.
func (c *storedCopy) removals() []effect {
	if !c.placed {
		return c.topic.unplacedRemovals()
	}
	return c.topic.removals[c.pos]
}

// unplacedRemovals returns the removals of positions at which no client has seen a message.
func (t *topic) unplacedRemovals() (list []effect) {
	if len(t.removals) == 0 {
		return nil
	}
	for _, r := range t.requests {
		if t.byPos[r.Pos] == nil && len(t.removals[r.Pos]) > 0 && (r.Op == queue.CancelMessage || r.Op == queue.DeleteMessage) {
			list = append(list, effect{span: r.span})
		}
	}
	return list
}

// follows reports whether a delivery was surely sent after another one.
func (l *lease) follows(o *lease) bool {
	if l.conn == o.conn {
		return l.index > o.index
	}
	readAtOnce := l.at-l.sent <= l.conn.channel.transit && !l.conn.deaf.touches(l.sent, l.at)
	readAfterAnswer := l.track == o.track && l.at > o.at && o.answer != nil && o.answer.from <= l.at && o.sent < l.at
	return l.sent > o.at || readAtOnce && readAfterAnswer
}
