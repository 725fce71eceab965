//det:ring0

package scenarios

import (
	"cmp"

	"pestle/faults"
	"pestle/workload"
)

// This file writes the faults of an episode with a repair. The run does the rest; see run/repair.go.

const (
	// repairWithin bounds a whole episode with a repair.
	repairWithin = 10 * minute
	// stretchedTo is about the time that a thin link needs for what the stale broker has missed.
	stretchedTo = 5 * second
	// slowFromPercent is the progress of a repair at which a slow disk begins. It would otherwise mostly delay a start.
	slowFromPercent = 2
	// outrunWithin bounds the time in which the majority writes past the stale broker.
	outrunWithin = 10 * second
	// takesPublishesFor is how long a broker that is cut off runs before it is killed or paused.
	takesPublishesFor = second
)

// writeRepair adds the faults of the episode that has begun.
func (w *stepWriter) writeRepair() {
	stale := w.drawStaleBroker()
	if faults.BeginsWithCut(w.Details.Error) {
		w.spreadProducers()
	}
	w.removeConsumers(faults.Repaired, w.Channel)
	w.await(when(faults.Waiting, enoughMessages, w.stateWithin()))
	w.makeStale(stale)
	w.stretchRepair(stale)
	if w.Blow != faults.None {
		w.strikeRepair(stale)
	}
	isElected := w.Details.Again == faults.IsElected || w.Details.Again == faults.Leads && !w.space.target.MovesLeaders()
	if isElected {
		w.forceElection()
	}
}

// diverges reports whether the stale broker is meant to take publishes that it cannot replicate.
func (e Episode) diverges() bool {
	return e.Impairment == faults.StaleLeader && faults.BeginsWithCut(e.Details.Error)
}

func (w *stepWriter) drawStaleBroker() string {
	switch w.Impairment {
	case faults.StaleFollower:
		return pick(w.random, selectors(w.space.target, false)[1:])
	case faults.StaleChannelLeader:
		return faults.ChannelLeader
	case faults.StaleMetadataLeader:
		return faults.MetadataLeader
	}
	return faults.Leader
}

// replacedWithin bounds the wait for another leader.
func (w *stepWriter) replacedWithin() int64 {
	_, latest := w.space.target.SlowElection()
	return max(latest+5*second, min(w.plan.Phases.Recovery+2*second, longestIsolation))
}

// untilSteps returns the conditions of a fault that lasts until some later steps are in force.
func untilSteps(count int64) []faults.Condition {
	return []faults.Condition{when(faults.Steps, count, repairWithin)}
}

func isolating(lasts int64, until []faults.Condition) faults.Fault {
	return faults.Fault{Kind: faults.Partition, Shape: faults.Isolate, Among: faults.Broker, For: lasts, Until: until, Maybe: true}
}

// makeStale keeps a broker away until the others have written past it, and its repair has been stretched.
func (w *stepWriter) makeStale(stale string) {
	lasts := w.replacedWithin() + outrunWithin + longestIsolation // a stop may take a while
	kind := faultOfAbsence(w.Details.Error)
	switch {
	case kind == faults.None:
		w.add(isolating(lasts, untilSteps(1)), stale)
	case faults.BeginsWithCut(w.Details.Error):
		w.add(isolating(lasts, untilSteps(2)), stale)
		w.await(when(faults.Elapsed, 0, takesPublishesFor))
	}
	if kind != faults.None {
		w.add(faults.Fault{Kind: kind, For: lasts, Until: untilSteps(1), Maybe: true}, stale)
	}
	if w.diverges() && kind != faults.Kill { // some sends must time out, so that they have no answer
		w.await(when(faults.Elapsed, 0, min(w.plan.Workload.Timeout, longestStall)+takesPublishesFor/2))
	}
	w.await(when(faults.Replaced, 0, w.replacedWithin()), when(faults.Outrun, int64(w.Details.Messages), outrunWithin))
}

// stretchRepair limits the links of the stale broker, which ends its absence. The limit outlasts the main fault's
// start, so that the others depend on a broker that is still behind.
func (w *stepWriter) stretchRepair(stale string) {
	rate := max(int64(w.Details.Messages)*workload.LongSize*second/stretchedTo, leastRate)
	lingers := when(faults.Elapsed, 0, w.random.Between(500, 3000)*millisecond)
	until := func(steps int64) []faults.Condition {
		if w.Blow == faults.None {
			return []faults.Condition{when(faults.Repairing, 90, w.repairingWithin())}
		}
		return append(untilSteps(steps), lingers)
	}
	steps := int64(1)
	if w.Moment != faults.InRepair { // a slow disk or a second strike
		steps++
	}
	lasts := steps * (w.repairingWithin() + longestIsolation)
	w.add(faults.Fault{Kind: faults.Clog, Among: faults.Broker, BytesPerSecond: rate, For: lasts, Until: until(steps), Maybe: true}, stale)
	if w.Moment == faults.InSlowRepair {
		w.await(when(faults.Repairing, slowFromPercent, w.repairingWithin()))
		w.add(faults.Fault{Kind: faults.DiskSlow, Factor: w.random.Between(10, 50), For: lasts, Until: until(1), Maybe: true}, stale)
	}
}

// leastRate is the bandwidth of the thinnest link, in bytes per second. It leaves room for the usual messages.
const leastRate = 128 << 10

// repairingWithin bounds the wait for the stale broker to start, connect, and receive what it has missed.
func (w *stepWriter) repairingWithin() int64 {
	return 2*w.space.target.TypicalRecovery() + 2*stretchedTo
}

// strikeRepair adds the main fault, and a second one if the moment has it.
func (w *stepWriter) strikeRepair(stale string) {
	victim := map[string]string{faults.VictimStale: stale, faults.VictimLeader: faults.Source, faults.VictimFollower: faults.Third}[w.Victim]
	first := w.blowInRepair(w.Victim)
	w.await(when(faults.Repairing, w.random.Between(10, 60), w.repairingWithin()))
	if w.Moment != faults.TwiceInRepair {
		w.add(first, victim)
		return
	}
	isOver := []faults.Condition{when(faults.Started, 0, w.plan.Phases.Recovery), when(faults.Replaced, 0, w.replacedWithin())}
	if !w.Blow.Spec().Ends { // the first victim returns just as the second is struck, so the majority changes
		isOver = first.Until
		if len(isOver) == 0 {
			isOver = []faults.Condition{when(faults.Elapsed, 0, first.For)}
		}
		first.For, first.Until = first.For+briefWithin, untilSteps(1)
	}
	w.add(first, victim)
	second := w.blowInRepair(faults.VictimLeader)
	second.Maybe = true
	w.await(isOver...)
	w.add(second, faults.Source)
}

// blowInRepair returns the main fault for a victim. A leader stays away until another has taken over, or is back at once.
func (w *stepWriter) blowInRepair(victim string) faults.Fault {
	f := w.blow()
	if w.Blow == faults.Partition {
		f = isolating(0, nil)
	}
	switch {
	case victim == faults.VictimLeader && !w.Blow.Spec().Ends:
		f.For = w.replacedWithin()
		f.Until = []faults.Condition{when(faults.Replaced, 0, f.For)}
	case !w.Blow.Spec().Ends:
		f.For = w.random.Between(1500, 3500) * millisecond
	}
	return f
}

// forceElection lets a third broker fall a little behind, and then cuts the leader off. In a cluster of three,
// only the repaired broker is then recent enough to lead.
func (w *stepWriter) forceElection() {
	w.await(when(faults.Healed, 0, stepWithin), when(faults.CaughtUp, 0, 2*w.plan.Phases.Recovery))
	w.add(isolating(longestIsolation, untilSteps(1)), faults.Third)
	w.await(when(faults.Acks, enoughMessages, 2*briefWithin))
	within := w.replacedWithin()
	w.add(isolating(within, []faults.Condition{when(faults.Replaced, 0, within)}), faults.Source)
}

// withRepairDefaults returns a listed repair with the details that the scenario leaves open.
func (e Episode) withRepairDefaults() Episode {
	e.Moment = cmp.Or(e.Moment, faults.InRepair)
	e.Details.Error = cmp.Or(e.Details.Error, faults.CutOff)
	e.Details.Messages = cmp.Or(e.Details.Messages, repairSizes()[0])
	if e.Blow != faults.None {
		e.Victim = cmp.Or(e.Victim, faults.VictimLeader)
	}
	return e
}
