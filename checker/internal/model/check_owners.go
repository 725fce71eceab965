package model

import "slices"

// rebalanceWithin is how long the partitions of an ordered channel may take to find their owners
// after a change. A consumer without credit keeps its partitions for a second.
const rebalanceWithin = 2 * second

// checkOwners checks who gets the messages of an ordered channel.
func (ch *channel) checkOwners() {
	if !ch.policy.may(-never, never, isOrdered) {
		return
	}
	changes := ch.ownerChanges()
	latest := map[uint64]*lease{}
	for _, l := range ch.leases {
		previous := latest[l.track.partition()]
		latest[l.track.partition()], ch.UsesOrder = l, true
		if previous != nil && ch.policy.must(min(previous.decided, l.decided), l.at, isOrdered) {
			l.checkOwner(previous, changes)
		}
	}
	for _, steady := range merge(slices.Concat(changes, merge(ch.disturbances, 0, rebalanceWithin)), 0, 0).gaps(0, ch.end) {
		ch.checkShares(steady)
	}
}

// ownerChanges returns the periods in which partitions may move without a fault.
func (ch *channel) ownerChanges() periods {
	var list []Period
	add := func(s span) { list = append(list, Period{From: s.from, To: s.to}) }
	for _, w := range ch.policy.writes {
		add(w.span)
	}
	for _, r := range slices.Concat(ch.topic.sizings, ch.seeks) {
		add(r.span)
	}
	add(span{ch.topic.lettersFrom, never}) // dead letters can add partitions
	for _, c := range ch.connections {
		list = append(list, c.unready()...)
	}
	// A timeout bars its client for 4 times the timeout, and further ones for up to 64 times.
	timeouts := 0
	for _, l := range ch.leases {
		if l.answer == nil && l.timeout.from <= l.conn.ending.to && !l.isAnsweredInTime() {
			add(span{l.timeout.from, l.timeout.to + (l.timeout.to-l.sent)*4<<min(timeouts, 4)})
			timeouts++
		}
	}
	for _, b := range ch.blind {
		if b.to-b.from >= b.timeout {
			add(span{b.from, b.to + 64*b.timeout})
		}
	}
	return merge(list, 0, rebalanceWithin)
}

// unready returns the periods in which the broker may have the connection, and cannot rely on it to
// take a message.
func (c *connection) unready() (list []Period) {
	all := slices.Concat(c.ready.whenMay(func(n int64) bool { return n == 0 }), c.deaf, []Period{{To: c.subscribedAt}, {From: c.ending.from, To: never}})
	for _, p := range all {
		if from, to := max(p.From, c.openedAt), min(p.To, c.ending.to); from <= to {
			list = append(list, Period{From: from, To: to})
		}
	}
	return list
}

// checkOwner compares a delivery with the previous one of its partition.
func (l *lease) checkOwner(previous *lease, changes periods) {
	k, ch := l.track, l.track.channel
	from, held := min(previous.sent, l.sent), min(l.at, max(previous.at, previous.heldUntil))
	overlap := k.resets.during(from, held) | previous.track.resets.during(from, held)
	moved, steady := ch.disturbances.during(from, l.at), !changes.touches(previous.sent, l.at) // any consumer's trouble can move the partition
	if overlap != 0 || moved != 0 && (steady || previous.timedOut) {
		ch.OwnedExempt++
	} else if ch.Owned++; l.conn != previous.conn {
		ch.Moves++
	}
	switch {
	case l.at < previous.heldUntil && (l.follows(previous) || l.heldUntil > previous.at):
		ch.report(TwoOwners, l.at, "%s was delivered to %s at %s, while %s still held %s of that partition", k, l.conn.Client, moment(l.at), previous.conn.Client, previous.track.storedCopy).Excuse = overlap
	case l.conn.Client != previous.conn.Client && steady:
		ch.report(OwnerChanged, l.at, "%s was delivered to %s at %s, although its partition belonged to %s and no consumer had come, gone or timed out", k, l.conn.Client, moment(l.at), previous.conn.Client).
			Excuse = ch.disturbances.during(previous.sent-rebalanceWithin, l.at)
	case l.conn == previous.conn && previous.barsOwnerUntil(l.at):
		ch.report(OwnerKept, l.at, "%s was delivered to %s at %s, although that client had let a message of the partition time out and another one was ready", k, l.conn.Client, moment(l.at)).Excuse = moved
	}
}

// barsOwnerUntil reports whether the timeout of a delivery must keep its partition with another
// client until a time.
func (l *lease) barsOwnerUntil(at int64) bool {
	ch := l.track.channel
	if !l.timedOut || at >= l.timeout.from+3*l.conn.MsgTimeout || ch.levelAt(l.sent).Least < 3 || l.track.takenBackFrom(l.decided) <= at {
		return false
	}
	for _, o := range ch.leasesIn(-never, at) {
		if o.conn.Client == l.conn.Client && slices.ContainsFunc(o.track.answers, func(a *answer) bool { return a.finishes && a.overlaps(span{l.timeout.from, at}) }) && o.track.mayShare(l.track.storedCopy) {
			return false
		}
	}
	return slices.ContainsFunc(ch.connections, func(c *connection) bool {
		return c.Client != l.conn.Client && c.subscribedAt < l.sent && at < c.ending.from && !merge(c.unready(), 0, rebalanceWithin).touches(l.sent, at) && !ch.mayHaveTimedOut(c.Client, at)
	})
}

// mayHaveTimedOut reports whether a client may have let any message time out before a time.
func (ch *channel) mayHaveTimedOut(client string, at int64) bool {
	return slices.ContainsFunc(ch.connections, func(c *connection) bool {
		return c.Client == client && (c.ending.from <= at && c.ending.to-c.ending.from >= c.MsgTimeout ||
			slices.ContainsFunc(c.leases, func(l *lease) bool { return l.answer == nil && l.timeout.from <= at }))
	})
}

// checkShares checks that no client has more than its share of the partitions while nothing changes.
func (ch *channel) checkShares(steady span) {
	if !ch.policy.must(steady.from, steady.to, isOrdered) || ch.levelAt(steady.from).Least < 3 {
		return
	}
	owned, connected := map[string][]uint64{}, map[[2]string]bool{}
	for _, c := range ch.connections {
		if c.subscribedAt < steady.from && steady.to <= c.ending.from {
			at := [2]string{c.Client, c.Broker}
			if connected[at] {
				return // connections to one node count as different clients
			}
			owned[c.Client], connected[at] = nil, true
		}
	}
	_, partitions := ch.topic.partitions(steady.from, steady.to)
	clients := len(owned)
	for _, l := range ch.leasesIn(steady.from, steady.to) {
		client := l.conn.Client
		if slices.Contains(owned[client], l.track.partition()) {
			continue
		}
		if owned[client] = append(owned[client], l.track.partition()); (len(owned[client])-1)*clients >= partitions {
			ch.report(UnevenShares, l.at, "%s owned %d of the %d partitions of %s at %s, although %d clients were ready", client, len(owned[client]), partitions, ch, moment(l.at), clients)
			return
		}
	}
}
