//det:ring0

package scenarios

import (
	"slices"
	"strconv"

	"pestle/faults"
	"pestle/hazards"
	"pestle/systems/target"
)

// This file chooses the parts of a repair. Each part is an axis of its own, whose values come in turn, so that
// consecutive seeds soon have had them all.

// repairSizes lists the numbers of long messages that a stale broker misses. The last is 10 MiB, beyond
// which a leader commonly replaces its log with a snapshot.
func repairSizes() []int { return []int{48, 128, 320} }

// allowsRepairs reports whether an episode can make a broker stale while the others serve.
func (x episodeSpace) allowsRepairs() bool {
	canCut := x.seesLeader() && x.allowsImpairment(faults.Partitioned) && slices.Contains(x.injects, faults.Clog)
	return canCut && x.target.WhyNoFailover() == "" && slices.Contains(x.groups, failoverGroup)
}

// cutsOffStaleLeader reports whether a repair can stand for a partition of the leader. It cannot if the side that
// is cut off may notice that last, and acknowledge on its own only then.
func (x episodeSpace) cutsOffStaleLeader() bool {
	_, slowElection := x.target.SlowElection()
	cutOff := Episode{Impairment: faults.StaleLeader, Details: EpisodeDetails{Error: faults.CutOff}}
	return slowElection == 0 && x.allowsRepairs() && x.allowsRepair(cutOff)
}

// allowsRepair reports whether the world, the system and the scenario allow the parts that a repair has so far.
func (x episodeSpace) allowsRepair(e Episode) bool {
	allowsFault := func(kind faults.Kind) bool { return kind == "" || kind == faults.Partition || x.allowsBlow(kind) }
	restartsSlowly := x.target.TypicalRecovery() > slowRestart
	switch {
	case !allowsFault(e.Blow), !allowsFault(faultOfAbsence(e.Details.Error)):
	case e.Blow.Spec().CutsPower && x.reliesOnReplicas():
	case e.Moment == faults.InSlowRepair && !x.allowsImpairment(faults.SlowDisk):
	case e.Impairment == faults.StaleMetadataLeader && !x.has(target.MetadataLeader):
	case e.Moment == faults.TwiceInRepair && e.Blow.Spec().Ends && restartsSlowly:
	case e.Details.Again == faults.IsElected && restartsSlowly && x.target.MovesLeaders():
	default:
		return x.selects(e)
	}
	return false
}

// repairDraw is one repair of a seed.
type repairDraw struct {
	space episodeSpace
	name  string // tells this repair from the others of its seed
	turn  uint64 // grows by one with each seed
	Episode
	isPossible bool
}

// drawRepair returns a repair that meets a need. number tells it from the other repairs of the seed.
func (x episodeSpace) drawRepair(need hazards.Repair, seed uint64, number int) (e Episode, found bool) {
	d := &repairDraw{space: x, name: strconv.Itoa(number), turn: seed - 1, isPossible: x.allowsRepairs()}
	d.Queue = faults.Waiting
	small, large := repairSizes()[0], slices.Max(repairSizes())
	sizes := append(repairSizes(), small)
	if need.IsFar {
		sizes = []int{large}
	}
	drawAxis(d, "stale", &d.Impairment, orAll(need.Stale, faults.StaleBrokers()))
	drawAxis(d, "absence", &d.Details.Error, orAll(need.Absences, faults.Absences()))
	drawAxis(d, "size", &d.Details.Messages, sizes)
	drawAxis(d, "moment", &d.Moment, repairMoments())
	drawAxis(d, "blow", &d.Blow, d.blowsFor(need))
	if d.Blow != faults.None {
		drawAxis(d, "victim", &d.Victim, orAll(need.Victims, append(repairVictims(), faults.VictimLeader)))
	}
	drawAxis(d, "leader", &d.Details.Again, x.waysToLeadFor(need))
	return d.Episode, d.isPossible
}

// blowsFor returns the main faults from which a repair draws.
func (d *repairDraw) blowsFor(need hazards.Repair) []faults.Kind {
	if wanted := allowedValues(d, &d.Blow, need.MainFaults); len(wanted) > 0 {
		return wanted
	}
	if len(need.MainFaults) > 0 || d.Moment == faults.TwiceInRepair {
		return without(repairBlows(), faults.None)
	}
	return repairBlows()
}

func (x episodeSpace) waysToLeadFor(need hazards.Repair) []string {
	ways := []string{faults.Leads, faults.Leads, faults.IsElected} // an election takes long
	if !x.target.MovesLeaders() {
		ways = without(ways, faults.Leads)
	}
	if !need.Leads {
		ways = append(ways, "")
	}
	return ways
}

func orAll(wanted, all []string) []string {
	if len(wanted) == 0 {
		return all
	}
	return wanted
}

// allowedValues returns the values that a field of the repair may have.
func allowedValues[T any](d *repairDraw, field *T, values []T) []T {
	before := *field
	defer func() { *field = before }()
	return slices.DeleteFunc(slices.Clone(values), func(value T) bool {
		*field = value
		return !d.space.allowsRepair(d.Episode)
	})
}

// drawAxis sets a field of the repair to the allowed value whose turn it is. Each round of turns has another
// order, so that the axes meet in ever new combinations.
func drawAxis[T comparable](d *repairDraw, axis string, field *T, values []T) {
	allowed := allowedValues(d, field, values)
	if len(allowed) == 0 {
		d.isPossible = false
		return
	}
	round, place := d.turn/uint64(len(allowed)), d.turn%uint64(len(allowed))
	shuffle(stream(round, []string{"repairs", d.name}, axis), allowed)
	*field = allowed[place]
}
