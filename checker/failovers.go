package checker

import (
	"cmp"
	"maps"
	"slices"

	"pestle/faults"
)

// This file has the evidence of the hazards of a running cluster: a partition, a change of leader
// and a long outage.

// failovers tracks the leaders, and the brokers that are cut off or down.
type failovers struct {
	run       *run
	leaders   map[int]int   // Broker number by group. A system without groups has the group 0.
	changedAt int64         // Time when a leader was last replaced; 0 if none was.
	seenAt    map[int]int64 // Time of the latest sighting of each group's leader.
	struckAt  []int64       // Time of the latest fault on each broker while the cluster served, by broker number.
	ackedAt   int64         // Time of the latest ack; 0 if there was none.
	unserved  int64         // Number of changes of leader since the latest ack.
	changes   int64         // Number of those with an ack before and after them.

	cuts       []*fault    // The active faults that sever a link between two brokers.
	isolations []isolation // By broker number.
	partitions int64       // Number of finished isolations of a leader that are evidence.

	down         []*fault // The active faults that have ended a broker.
	absence      minorityOutage
	longAbsences int64
	longestWait  int64 // Longest absence.longestWait of those.
}

// isolation is the time for which a broker cannot reach a majority.
type isolation struct {
	since    int64 // 0 if the broker is not isolated.
	leads    bool  // The broker was a leader when it began.
	reached  bool  // A producer has sent to the broker meanwhile.
	replaced bool  // Another broker has taken its place since that send.
	tested   bool  // An earlier isolation of this broker was reached, and lasted long enough.
}

// minorityOutage is the time for which a minority of the brokers is down.
type minorityOutage struct {
	since        int64 // 0 if there is none.
	sawSend      bool
	waitingSince int64 // Time of the first send since the latest ack; 0 if there is none.
	longestWait  int64
}

func (f *failovers) isLeader(broker int) bool {
	return slices.Contains(slices.Sorted(maps.Values(f.leaders)), broker)
}

// led records that a broker leads a group. counts is false if the read of the replicas may have asked
// for the change, which then shows no failover.
func (f *failovers) led(group, broker int, counts bool) {
	if f.leaders == nil {
		f.leaders, f.seenAt = map[int]int{}, map[int]int64{}
	}
	former, known := f.leaders[group]
	f.struckAt = grown(f.struckAt, former)
	ledUntil := max(f.seenAt[group], f.struckAt[former])
	f.leaders[group], f.seenAt[group] = broker, f.run.now
	if !known || former == broker {
		return
	}
	f.changedAt = f.run.now
	if f.ackedAt > 0 && counts && f.keptRunning(ledUntil) {
		f.unserved++
	}
	if former < len(f.isolations) && f.isolations[former].reached {
		f.isolations[former].replaced = true
	}
}

// keptRunning reports whether at least half of the brokers have run without a break since the given
// time. Otherwise a new leader may come from their start, which even a cluster without failover has.
func (f *failovers) keptRunning(since int64) bool {
	ended := 0
	for broker := 1; broker <= len(f.run.brokers); broker++ {
		if f.run.onBrokers.of(broker).since(since, gone|connectionLost) != 0 {
			ended++
		}
	}
	return 2*ended <= f.run.nodes()
}

// recordStrike remembers a fault on a broker, if the cluster has served since any broker last came
// back. Its leader is then known to have led until now, although the history names only changes.
func (f *failovers) recordStrike(name string) {
	broker := f.run.brokers.of(name)
	if f.ackedAt > f.run.onBrokers.any.lastEnd(gone|connectionLost) {
		f.struckAt = grown(f.struckAt, broker)
		f.struckAt[broker] = f.run.now
	}
}

// attempted handles the start of a send.
func (f *failovers) attempted(p *producer) {
	if a := &f.absence; a.since > 0 {
		a.sawSend = true
		a.waitingSince = cmp.Or(a.waitingSince, f.run.now)
	}
	if len(f.cuts) == 0 || p.active(networkDown) != 0 {
		return
	}
	for broker := range f.isolations {
		if x := &f.isolations[broker]; x.since > 0 && f.maySendTo(p, broker) {
			x.reached = true
		}
	}
}

// maySendTo reports whether the producer is connected to the broker, or has a built-in client that
// finds the leader itself.
func (f *failovers) maySendTo(p *producer, broker int) bool {
	findsLeader := !p.namesBrokers && !f.run.cfg.Hazards.ClientProgram
	return findsLeader || broker < len(p.brokers) && p.brokers[broker]
}

func (f *failovers) acked() {
	f.ackedAt = f.run.now
	f.changes += f.unserved
	f.unserved = 0
	f.absence.longestWait = f.absence.waited(f.run.now)
	f.absence.waitingSince = 0
}

func (a minorityOutage) waited(now int64) int64 {
	return max(a.longestWait, now-cmp.Or(a.waitingSince, now))
}

func (f *failovers) faultBegan(x *fault) {
	f.recordStrike(x.target)
	f.recordStrike(x.peer)
	switch {
	case x.cause&gone != 0:
		f.down = append(f.down, x)
		f.updateAbsence()
	case x.severs():
		f.cuts = append(f.cuts, x)
		f.updateIsolations()
	}
}

func (f *failovers) faultEnded(x *fault) {
	isEnded := func(other *fault) bool { return other == x }
	switch {
	case x.cause&gone != 0:
		if x.isVoid(f.run.now) {
			f.absence = minorityOutage{}
		}
		f.down = slices.DeleteFunc(f.down, isEnded)
		f.updateAbsence()
	case x.severs():
		f.cuts = slices.DeleteFunc(f.cuts, isEnded)
		f.updateIsolations()
	}
}

// severs reports whether the fault stops all traffic of a link in at least one direction.
func (f *fault) severs() bool {
	blocking := []faults.Kind{faults.Partition, faults.Cut, faults.Refuse, faults.Jam, faults.Silence}
	return f.peer != "" && slices.Contains(blocking, faults.Kind(f.kind))
}

// isIsolated reports whether a broker and the brokers that it can reach are no majority.
func (f *failovers) isIsolated(broker int) bool {
	var lost []int
	for _, x := range f.cuts {
		ends := []int{f.run.brokers.of(x.target), f.run.brokers.of(x.peer)}
		if i := slices.Index(ends, broker); i >= 0 && !slices.Contains(lost, ends[1-i]) {
			lost = append(lost, ends[1-i])
		}
	}
	return 2*(f.run.nodes()-len(lost)) <= f.run.nodes()
}

func (f *failovers) updateIsolations() {
	f.isolations = grown(f.isolations, len(f.run.brokers))
	for broker := 1; broker < len(f.isolations); broker++ {
		x, isolated := &f.isolations[broker], f.isIsolated(broker)
		switch {
		case isolated && x.since == 0:
			x.since, x.leads = f.run.now, f.isLeader(broker)
		case !isolated && x.since > 0:
			if x.leads && f.isEvidence(*x) {
				f.partitions++
			}
			*x = isolation{tested: x.tested || f.isEvidence(*x)}
		}
	}
}

// isEvidence reports whether a broker that acknowledged alone during the isolation would lose messages.
func (f *failovers) isEvidence(x isolation) bool {
	return x.since > 0 && x.reached && (x.replaced || f.exceedsBound(x.since))
}

func (f *failovers) exceedsBound(since int64) bool {
	return f.run.cfg.Recovery > 0 && f.run.now-since > f.run.cfg.Recovery
}

func (f *failovers) updateAbsence() {
	minorityDown := len(f.down) > 0 && 2*len(f.down) <= f.run.nodes()
	switch {
	case minorityDown && f.absence.since == 0:
		f.absence.since = f.run.now
	case !minorityDown:
		if f.absenceIsLong() {
			f.longAbsences++
			f.longestWait = f.longestUnserved()
		}
		f.absence = minorityOutage{}
	}
}

func (f *failovers) absenceIsLong() bool { return f.absence.sawSend && f.exceedsBound(f.absence.since) }

// longestUnserved returns the longest time without an ack during a long outage.
func (f *failovers) longestUnserved() int64 {
	if f.absenceIsLong() {
		return max(f.longestWait, f.absence.waited(f.run.now))
	}
	return f.longestWait
}

// count adds the hazards that have occurred. If the history names no leader, the leader is known to
// have been cut off only once every broker has been.
func (f *failovers) count(seen counts) {
	seen[HazardLeaderChange] = f.changes
	seen[HazardLongOutage] = f.longAbsences
	seen[HazardPartition] = f.partitions
	tested := 0
	for _, x := range f.isolations {
		if x.tested {
			tested++
		}
	}
	if len(f.leaders) == 0 && tested >= f.run.nodes() {
		seen[HazardPartition]++
	}
}
