package trials

import (
	"slices"

	"pestle/internal/appnote"
)

// This file shares the optional trials out among the seeds. It measures no time, so a seed has the same
// trials on every machine.

const (
	// nominalTrial is the part of standard.budget that one trial counts for.
	nominalTrial = 2 * second
	// At least one part in optionalShare of the budget goes to optional trials, however many are essential.
	optionalShare = 10
	// sequelTurns is the number of seeds that share the optional trials which a run finds on its way.
	sequelTurns = 3
)

// budget decides which optional trials a seed runs.
type budget struct {
	*bench
	room    int // the number of further trials that fit
	sequels uint64
	leftOut []*trial
}

func (b *budget) isLimited() bool { return b.plan.Standard.Budget > 0 && b.plan.Standard.Only == "" }

// leaveToOtherSeeds returns those of all trials that this seed does not run. Consecutive seeds take
// consecutive shares of the optional ones.
func (b *budget) leaveToOtherSeeds(all []*trial) []*trial {
	optional := slices.DeleteFunc(slices.Clone(all), func(t *trial) bool { return !t.optional })
	fitting := int(b.plan.Standard.Budget / nominalTrial)
	b.room = fitting - len(all)
	share := max(len(optional)+b.room, fitting/optionalShare, 1)
	if !b.isLimited() || share >= len(optional) {
		return nil
	}
	first := int(b.plan.Seed%uint64(len(optional))) * share
	for i := share; i < len(optional); i++ {
		b.leftOut = append(b.leftOut, optional[(first+i)%len(optional)])
	}
	return b.leftOut
}

// leavesOut decides about a trial that an earlier one has found.
func (b *budget) leavesOut(t *trial) bool {
	b.room--
	if !b.isLimited() || !t.optional || b.room >= 0 {
		return false
	}
	b.sequels++
	if b.sequels%sequelTurns == b.plan.Seed%sequelTurns {
		return false
	}
	b.leftOut = append(b.leftOut, t)
	return true
}

// noteLeftOut records how many trials of each class are left to other seeds.
func (b *budget) noteLeftOut() {
	counts := map[appnote.Class]int{}
	for _, t := range b.leftOut {
		counts[t.class]++
	}
	for _, class := range appnote.Classes() {
		if counts[class] > 0 {
			b.world.Note(appnote.OverBudget{Class: class, Trials: counts[class]})
		}
	}
}
