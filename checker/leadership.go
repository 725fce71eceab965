package checker

import (
	"slices"

	"pestle/history"
	"pestle/internal/runnote"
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
	leaders []groupLeader
}

type groupLeader struct{ group, broker int }

// recordLeader handles a NoteLeads event.
func (r *run) recordLeader(e *history.Event) {
	l := &r.leadership
	n := runnote.Read[runnote.Leads](e)
	now := groupLeader{n.Group, r.brokers.of(n.Broker)}
	i := slices.IndexFunc(l.leaders, func(x groupLeader) bool { return x.group == now.group })
	if i < 0 {
		l.leaders = append(l.leaders, now) // The first leader takes over from nobody.
		return
	}
	l.leaders[i] = now
	r.onPartition.grant(election, r.now, r.now)
}

// relays reports whether brokers other than the leader may deliver.
func (l *leadership) relays() bool { return len(l.leaders) > 0 }

// electedSince reports whether a leader was replaced at or after time t.
func (r *run) electedSince(t int64) bool { return r.onPartition.since(t, election) != 0 }

// relayedBy reports whether a broker's deliveries may come from another broker.
func (l *leadership) relayedBy(broker int) bool {
	return slices.ContainsFunc(l.leaders, func(x groupLeader) bool { return x.broker != broker })
}

// electionsAreLate reports whether an election may be recorded up to failoverLag after its
// effects. The harness finds the leaders of real processes by polling.
func (r *run) electionsAreLate() bool { return r.leadership.relays() && !r.cfg.Exact }

// lossLag returns how late a lost connection or an election may be recorded.
func (r *run) lossLag() int64 {
	if r.electionsAreLate() {
		return failoverLag
	}
	return noticeLag
}
