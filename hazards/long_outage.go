package hazards

import (
	"cmp"

	"pestle/faults"
)

func longOutage() Hazard {
	return Hazard{
		Name:    "long-outage",
		Means:   "a minority of the brokers stays down until the others serve every producer and every channel",
		Finds:   "a cluster that serves nobody without one node",
		Example: "{kind: kill, target: leader, for: 1m, when: last}, for longer than phases.recovery",

		Needs: Needs{Cluster: true, Limit: func(s Setup) string { return s.NoFailover }, Restarts: oneOf(faults.Kill, faults.Stop)},
		Episodes: func(s Space) []Episode {
			return []Episode{{Rank: 2, Queues: anyBacklog(), MainFaults: oneOf(s.Restart), Victims: oneBroker(), Recipe: Recipe{Outlasts: true}}}
		},
		Blame: Blame{Fault: func(f Struck) bool {
			takesMinority := f.Spec.Ends && !f.Spec.Loses() && 2*f.Hit < f.Brokers
			return takesMinority && f.OutlastsRecovery
		}},
		Observe: func(run Run) Observer {
			o := &minorityOutages{run: run}
			return Observer{FaultBegan: o.faultBegan, FaultEnded: o.faultEnded, Sent: o.sent, Acked: o.acked, Evidence: o.evidence}
		},
	}
}

// minorityOutages tracks the times for which a minority of the brokers is down.
type minorityOutages struct {
	run     Run
	down    int // The number of active faults that have ended a broker.
	current minorityOutage
	long    Evidence // Of the outages that have ended.
	stalled int64    // The number of those that outlasted the recovery bound, and decided nothing.
}

type minorityOutage struct {
	since        int64 // 0 if there is none.
	sawSend      bool
	waitingSince int64 // The time of the first send since the latest ack; 0 if there is none.
	longestWait  int64
}

func (o *minorityOutages) faultBegan(f *Fault) {
	if f.Spec.Ends {
		o.down++
		o.update()
	}
}

func (o *minorityOutages) faultEnded(f *Fault) {
	if !f.Spec.Ends {
		return
	}
	if f.IsVoid() {
		o.current = minorityOutage{}
	}
	o.down--
	o.update()
}

// update begins or ends the outage after a change of the brokers that are down.
func (o *minorityOutages) update() {
	isMinority := o.down > 0 && 2*o.down <= o.run.Brokers()
	if isMinority {
		o.current.since = cmp.Or(o.current.since, o.run.Now())
		return
	}
	o.end()
	o.current = minorityOutage{}
}

// end counts the outage if it has shown whether the cluster serves. One that ends at a fixed time must also be long.
func (o *minorityOutages) end() {
	failover := o.run.Failover()
	isAwaited := failover.Awaited && o.current.since > 0
	if !isAwaited && !o.isLong() {
		return
	}
	o.long.Unserved = max(o.long.Unserved, o.longestWait())
	if failover.Served || failover.Failed {
		o.long.Count++
	} else if o.isLong() {
		o.stalled++
	}
}

func (o *minorityOutages) sent(string, int) {
	if o.current.since > 0 {
		o.current.sawSend = true
		o.current.waitingSince = cmp.Or(o.current.waitingSince, o.run.Now())
	}
}

func (o *minorityOutages) acked(string, int) {
	o.current.longestWait = o.longestWait()
	o.current.waitingSince = 0
}

// longestWait returns the longest time without an ack in the current outage.
func (o *minorityOutages) longestWait() int64 {
	if o.current.waitingSince == 0 {
		return o.current.longestWait
	}
	return max(o.current.longestWait, o.run.Now()-o.current.waitingSince)
}

func (o *minorityOutages) isLong() bool {
	return o.current.sawSend && exceedsRecovery(o.run, o.current.since)
}

func (o *minorityOutages) evidence(end End) Evidence {
	found := o.long
	if found.Count > 0 && o.isLong() {
		found.Unserved = max(found.Unserved, o.longestWait())
	}
	if o.run.Promises().Available && end.Unavailable { // Such a target has the recovery bound in every outage.
		found.Count += o.stalled
	}
	return found
}
