package checker

import (
	"slices"
	"strings"

	"pestle/services/check"
)

// This file keeps a run from passing if one of its application's promises lacks evidence.

// Values of Cell.Gap. A gate's policy can accept each.
const (
	GapLongWaits     = "long-waits"
	GapRepeatsHidden = "repeats-hidden"
	GapUnproven      = "unproven-promise"
)

// markGaps names the gap of each promised cell that is inconclusive, and makes its property inconclusive
// too. Unless all is set, only a hidden repeat counts. In a failed run, a cell without a known reason is
// left alone, because the violation may be that reason. The invariant's cells always count, or a waiver for
// one breach would cover the faults that it has hidden.
func markGaps(v *Verdict, classes []check.ClassEvidence, all, failed bool) {
	mark := func(c *Cell, class check.ClassEvidence, slug string) {
		gap, why := gapOf(class, slug)
		applies := gap == GapRepeatsHidden || slug == ApplicationInvariant || all && (gap != GapUnproven || !failed)
		if !c.Promised || c.Status != CellInconclusive || !applies {
			return
		}
		c.Gap = gap
		p := &v.Properties[slices.IndexFunc(v.Properties, func(p Property) bool { return p.Slug == slug })]
		if p.Status == Pass {
			p.Status, p.Reason = Inconclusive, why
		}
		p.Required = p.Status != NotApplicable
	}
	for i := range v.Classes {
		row := &v.Classes[i]
		class := classes[i]
		mark(&row.NoLoss, class, NoLostEffects)
		mark(&row.NoRepeat, class, NoRepeatedEffects)
		mark(&row.Recovery, class, ApplicationProgress)
		if row.Invariant != nil {
			mark(row.Invariant, class, ApplicationInvariant)
		}
	}
}

// gapOf returns the gap that leaves a property open for a class, and a clause about it.
func gapOf(e check.ClassEvidence, slug string) (gap, why string) {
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
