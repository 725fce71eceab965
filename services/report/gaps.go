package report

import (
	"strings"

	"pestle/internal/appnote"
	"pestle/internal/gap"
	"pestle/services/check"
)

// This file lists what the test of a service has left untested or unproven.

// StepFaults names the gap of an application that got timed faults in place of faults at its steps.
const StepFaults = "step-faults"

// StandardBudget names the gap of the standard faults that were left to other seeds.
const StandardBudget = "standard-budget"

// Gaps returns what the application's faults did not reach.
func (r Run) Gaps() (gaps []gap.Gap) {
	a := r.Application
	switch clause := a.gap(); {
	case a == nil:
		return nil
	case !a.Standard:
		gaps = append(gaps, gap.New(gap.Omitted, StepFaults, "Only timed faults were used, which rarely hit the gap between two writes.").WithSwitch("faults: standard"))
	case clause == "":
	case a.Untraced != "":
		gaps = append(gaps, gap.New(gap.Replaced, StepFaults, clause).WithSwitch("run on Linux where ptrace and seccomp are allowed, and without a debugger"))
	case len(a.Steps) == 0:
		gaps = append(gaps, gap.New(gap.Replaced, StepFaults, clause).WithSwitch("let the application's command start the program that does the work"))
	default:
		gaps = append(gaps, gap.New(gap.Partial, "some-steps", clause))
	}
	if a.OverBudget > 0 {
		gaps = append(gaps, gap.New(gap.Partial, StandardBudget, a.overBudget()).WithSwitch("run consecutive seeds, or "+largerBudget))
	}
	if a.Clock != nil && len(a.Clock.Cuts) > 0 {
		gaps = append(gaps, gap.New(gap.Partial, check.GapLongWaits, a.unskipped()))
	}
	if a.missedJoin() {
		gaps = append(gaps, gap.New(gap.Missed, "standard-joins", "A further instance could not start beside the others."))
	}
	for _, in := range a.Instances {
		if in.Unchecked {
			gaps = append(gaps, gap.New(gap.Partial, "instance-recovery", in.Name+" does not work alone, so its recovery was not checked."))
		}
	}
	return gaps
}

// UnprovenGaps returns a gap for each promise that a complete run has left without evidence.
func (r Run) UnprovenGaps() (gaps []gap.Gap) {
	verdict := r.Verdict
	add := func(c check.Cell, class string, promise appnote.Promise) {
		g := gap.New(gap.Unproven, c.Gap, "The promise "+string(promise)+" has no evidence for "+appnote.Class(class).Noun()+".")
		switch c.Gap {
		case "":
			return
		case check.GapLongWaits:
			g.Reason = strings.TrimSpace(g.Reason + " " + r.Application.unskipped())
			g.Switch = "let the run skip time, or give the call a shorter timeout"
		case check.GapRepeatsHidden:
			g.Reason += " The listing of the effects cannot show a repeat."
			g.Switch = "print one effect on each line"
		default:
			g.Switch = "remove the cause that the inconclusive run names"
		}
		if promise == appnote.Invariant && isInvariantBroken(verdict) {
			g.Switch = "fix what breaks the invariant first, or leave that fault out with standard.skip"
		}
		gaps = append(gaps, g)
	}
	for _, row := range verdict.Classes {
		add(row.NoLoss, row.Class, appnote.NoLoss)
		add(row.NoRepeat, row.Class, appnote.NoRepeat)
		add(row.Recovery, row.Class, appnote.Recovery)
		if row.Invariant != nil {
			add(*row.Invariant, row.Class, appnote.Invariant)
		}
	}
	return gaps
}
