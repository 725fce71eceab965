package checker

import (
	"pestle/hazards"
	"pestle/history"
)

// leaders tracks the leader of each group. A system without groups has the group 0.
type leaders struct {
	run       *run
	byGroup   map[int]int   // Broker number by group.
	seenAt    map[int]int64 // Time of the latest sighting of each group's leader.
	changedAt int64         // Time when a leader was last replaced; 0 if none was.
	struckAt  []int64       // Time of the latest fault on each broker while the cluster served, by broker number.
	ackedAt   int64         // Time of the latest ack; 0 if there was none.

	requested bool    // The harness has asked for another leader since the latest fault on a broker.
	moving    *excuse // Open between a NoteLeaderAsked and its end.
}

// asked handles a note that begins or ends the harness's requests.
func (l *leaders) asked(e *history.Event) {
	l.moving.end(e.T)
	if e.What == history.NoteLeaderAsked {
		l.moving = l.run.onBrokers.of(anyBroker).open(disruptiveCall, e.T)
	}
	l.requested = l.requested || e.What != history.NoteReplicasAsked || e.Text == history.MovesLeaders
}

// led records that a broker leads a group, and reports whether it has replaced another.
func (l *leaders) led(group, broker int) (change hazards.Replacement, isChange bool) {
	if l.byGroup == nil {
		l.byGroup, l.seenAt = map[int]int{}, map[int]int64{}
	}
	former, known := l.byGroup[group]
	l.struckAt = grown(l.struckAt, former)
	ledUntil := max(l.seenAt[group], l.struckAt[former])
	l.byGroup[group], l.seenAt[group] = broker, l.run.now
	if !known || former == broker {
		return change, false
	}
	l.changedAt = l.run.now
	return hazards.Replacement{Former: former, New: broker, Requested: l.requested, Restarts: l.downSince(ledUntil)}, true
}

// downSince returns the number of brokers that have not run without a break since the given time.
func (l *leaders) downSince(since int64) (down int) {
	for broker := 1; broker <= len(l.run.brokers); broker++ {
		if l.run.onBrokers.of(broker).since(since, gone|connectionLost) != 0 {
			down++
		}
	}
	return down
}

// faultBegan remembers a fault on a broker, if the cluster has served since any broker last came
// back. Its leader is then known to have led until now, although the history names only changes.
func (l *leaders) faultBegan(f *fault) {
	l.requested = false
	if l.ackedAt <= l.run.onBrokers.any.lastEnd(gone|connectionLost) {
		return
	}
	for _, broker := range []int{f.observed.Broker, f.observed.OtherEnd} {
		l.struckAt = grown(l.struckAt, broker)
		l.struckAt[broker] = l.run.now
	}
}
