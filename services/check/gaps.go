package check

import (
	"strings"
)

// This file keeps a run from passing if one of its application's promises lacks evidence.

// Values of Cell.Gap. A gate's policy can accept each.
const (
	GapLongWaits     = "long-waits"
	GapRepeatsHidden = "repeats-hidden"
	GapUnproven      = "unproven-promise"
)

// Unproven says why a property cannot pass.
type Unproven struct{ Property, Why string }

// MarkGaps names the gap of each promised cell that is inconclusive, and returns those cells'
// properties. Unless all is set, only a hidden repeat counts. In a failed run, a cell without a known reason is
// left alone, because the violation may be that reason. The invariant's cells always count, or a waiver for
// one breach would cover the faults that it has hidden.
func (c *Checks) MarkGaps(rows []ClassResult, all, failed bool) (list []Unproven) {
	mark := func(cell *Cell, class classEvidence, slug string) {
		gap, why := gapOf(class, slug)
		applies := gap == GapRepeatsHidden || slug == ApplicationInvariant || all && (gap != GapUnproven || !failed)
		if !cell.Promised || cell.Status != CellInconclusive || !applies {
			return
		}
		cell.Gap = gap
		list = append(list, Unproven{slug, why})
	}
	for i, class := range c.classes() {
		row := &rows[i]
		mark(&row.NoLoss, class, NoLostEffects)
		mark(&row.NoRepeat, class, NoRepeatedEffects)
		mark(&row.Recovery, class, ApplicationProgress)
		if row.Invariant != nil {
			mark(row.Invariant, class, ApplicationInvariant)
		}
	}
	return list
}

// gapOf returns the gap that leaves a property open for a class, and a clause about it.
func gapOf(e classEvidence, slug string) (gap, why string) {
	switch {
	case slug == NoRepeatedEffects && e.RepeatsHidden != "":
		return GapRepeatsHidden, strings.TrimSuffix(e.RepeatsHidden, ".")
	case slug == ApplicationInvariant && e.InvariantGap != "":
		return GapUnproven, e.InvariantGap
	case slug == ApplicationProgress && e.CutShort:
		return GapLongWaits, "the application had not noticed " + e.Class.Noun() + " when the wait was cut short, so it may hang for ever"
	}
	return GapUnproven, "the run has not shown that this holds after " + e.Class.Noun()
}
