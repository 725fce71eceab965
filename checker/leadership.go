package checker

import (
	"slices"

	"pestle/history"
)

// In some systems any broker delivers: it relays the messages of the partition's leader, and
// a leader change closes no connection. Such a system's history has a note for each
// election. A fault on the leader then affects the consumers at all brokers, and an election
// has the effect of a lost connection. Without these notes, the broker that delivers a
// message is taken to be the leader.

// staleLeadership is how long a replaced leader can still deliver, in ns.
const staleLeadership = 2_000_000_000

// leadership tracks the leaders of the groups that hold the workload's topic.
type leadership struct {
	leaders   []groupLeader
	elections []int64 // Times of the elections, oldest first. The oldest are dropped.
}

type groupLeader struct{ group, broker int }

// keptElections is the number of elections whose time is remembered.
const keptElections = 64

// recordLeader handles a NoteLeads event.
func (r *run) recordLeader(e *history.Event) {
	l := &r.leadership
	now := groupLeader{e.Size, r.brokers.of(e.Target)}
	i := slices.IndexFunc(l.leaders, func(x groupLeader) bool { return x.group == now.group })
	if i < 0 {
		l.leaders = append(l.leaders, now) // The first leader takes over from nobody.
		return
	}
	l.leaders[i] = now
	l.elections = append(l.elections[max(0, len(l.elections)-keptElections+1):], r.now)
	r.anywhere.recordInstant(lost, r.now)
}

// relays reports whether brokers other than the leader may deliver.
func (l *leadership) relays() bool { return len(l.leaders) > 0 }

// electedSince reports whether a leader was replaced at or after time t.
func (l *leadership) electedSince(t int64) bool {
	return len(l.elections) > 0 && l.elections[len(l.elections)-1] >= t
}

// electedBetween reports whether a leader was replaced in the given interval.
func (l *leadership) electedBetween(from, to int64) bool {
	i, _ := slices.BinarySearch(l.elections, from)
	return i < len(l.elections) && l.elections[i] <= to
}

// relayedBy reports whether a broker's deliveries may come from another broker.
func (l *leadership) relayedBy(broker int) bool {
	return slices.ContainsFunc(l.leaders, func(x groupLeader) bool { return x.broker != broker })
}

// sourceDisrupted reports whether any of the given disruptions has affected, since time t,
// a broker or the leaders whose messages it delivers.
func (r *run) sourceDisrupted(broker int, t int64, of disruption) bool {
	if r.disruptions.since(broker, t, of) || of&lost != 0 && r.leadership.electedSince(t) {
		return true
	}
	return slices.ContainsFunc(r.leadership.leaders, func(x groupLeader) bool { return r.disruptions.since(x.broker, t, of) })
}

// electionsAreLate reports whether an election may be recorded up to failoverLag after its
// effects. The harness finds the leaders of real processes by polling.
func (r *run) electionsAreLate() bool { return r.leadership.relays() && !r.cfg.Exact }

// addUnexplained reports a violation that only a lost connection or an election on one of
// the paths could still explain.
func (r *run) addUnexplained(pending *pendingViolations, ways []deliveryPath, violation Violation) {
	lag := int64(noticeLag)
	if r.electionsAreLate() {
		lag = failoverLag
	}
	pending.add(r.now+lag, ways, lost, violation)
}
