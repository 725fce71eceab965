//det:ring0

package scenarios

import (
	"pestle/faults"
	"pestle/history/failover"
	"pestle/systems/target"
)

// This file writes the outage in which a cluster must serve every client without one broker.

const (
	// longestOutage is the most that a fault which ends a broker may last.
	longestOutage = 10 * minute
	// leaderShownWithin is the time in which a status poll shows the leader that already serves.
	leaderShownWithin = 3 * second
)

// whyNoFailover returns a sentence if a run does not require service while one broker is down, or "".
func (p Plan) whyNoFailover() string {
	if p.Workload.Client != "" && clustered(p.Target) {
		return "Pestle does not know how long another client than its own takes to leave a dead broker, so the cluster need not serve it meanwhile."
	}
	return p.Target.WhyNoFailover()
}

// awaitsFailover reports whether the episode keeps its one victim down until the other brokers serve. Beside
// a list of faults, it spares a topic that the scenario has chosen not to replicate.
func (w *stepWriter) awaitsFailover() bool {
	t := w.space.target
	isLongOutage := w.Details.Long && w.Impairment == "" && w.hitsOneOfSeveral() && w.Blow.Spec().Ends
	isRequired := !isIndependent(t) && w.plan.whyNoFailover() == "" && (w.space.thorough || !t.ChoosesOneCopy())
	return isLongOutage && isRequired && 2*w.plan.failoverBound() <= longestOutage
}

// failoverBound returns the time in which every client must be served without one broker. The brokers must
// notice the death, and a lease of the dead broker's may have to end.
func (p Plan) failoverBound() int64 {
	var interval, away int64
	for _, producer := range p.Workload.Producers {
		interval = max(interval, producer.Interval)
	}
	for _, c := range p.Workload.Consumers {
		away = max(away, c.Reconnect+c.BreakFor+c.ReadyEvery)
	}
	bound := p.Phases.Recovery + p.Target.NoticesDeathWithin() + 2*failover.Streak*interval + away
	if p.canUse(target.Lease) {
		bound += p.Workload.MsgTimeout
	}
	return (bound + second - 1) / second * second
}

// untilFailover makes an outage last until every client is served. Its limit leaves time for a busy machine.
func (w *stepWriter) untilFailover(f *faults.Fault) {
	bound := w.plan.failoverBound()
	f.For = min(2*bound+stepWithin, longestOutage)
	f.Until = []faults.Condition{when(faults.Survived, bound, f.For)}
	if w.Victim == faults.VictimLeader {
		f.Until = append(f.Until, when(faults.Replaced, 0, leaderShownWithin))
	}
}

// consumersReturnAt returns the evidence at which the consumers that an episode has killed come back.
func (w *stepWriter) consumersReturnAt() faults.Evidence {
	if w.awaitsFailover() {
		return faults.Struck
	}
	return faults.Restarted
}
