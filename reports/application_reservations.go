package reports

import (
	"slices"
	"strings"

	"pestle/checker"
	"pestle/internal/appnote"
	"pestle/internal/format"
	"pestle/internal/gap"
	"pestle/reports/subject"
	"pestle/services/check"
)

// This file says what qualifies an application's result, for the headline, the campaign and the gate.

// reservations returns a sentence that counts what went wrong without failing the run, or "". a may be nil.
func (a *Application) reservations(verdict checker.Verdict) string {
	if a == nil {
		return ""
	}
	var seen []string
	if violations := countTolerated(verdict.Tolerated); violations != "" {
		seen = append(seen, violations)
	}
	if len(a.hangs) > 0 {
		seen = append(seen, format.Counted(int64(len(a.hangs)), "call")+" that would hang until TCP gives up")
	}
	if loops := a.countLoops(); loops != "" {
		seen = append(seen, loops)
	}
	if seen == nil {
		return ""
	}
	return "The run saw " + strings.Join(seen, ", and ") + "."
}

// countTolerated returns a noun phrase with the number of violations of each kind, or "".
func countTolerated(list []checker.Tolerated) string {
	nouns := map[appnote.Promise]string{appnote.NoLoss: "lost input", appnote.NoRepeat: "repeat", appnote.Recovery: "stall", appnote.NoDeadLetter: "dead letter", appnote.Invariant: "broken invariant"}
	totals := map[appnote.Promise]int64{}
	for _, t := range list {
		totals[appnote.Promise(t.Promise)] += t.Total
	}
	var kinds []string
	for _, promise := range appnote.Promises() {
		if totals[promise] > 0 {
			kinds = append(kinds, format.Counted(totals[promise], nouns[promise]))
		}
	}
	if kinds == nil {
		return ""
	}
	return strings.Join(kinds, " and ") + " that no promise rules out"
}

// CampaignWarnings returns the warnings that a campaign keeps of the run. They begin with the counts of
// its headline, and lack the one about the budget, which other seeds may make up for.
func (r Run) CampaignWarnings(verdict checker.Verdict) []string {
	a := r.Application
	if a == nil {
		return r.Warnings
	}
	all := append([]string{a.reservations(verdict)}, r.Warnings...)
	return slices.DeleteFunc(all, func(text string) bool { return text == "" || text == a.budgetWarning() })
}

// UnprovenGaps returns a gap for each promise that a complete run has left without evidence.
func (r Run) UnprovenGaps(verdict checker.Verdict) (gaps []subject.Gap) {
	if r.Partial || r.HarnessError != "" {
		return nil
	}
	add := func(c checker.Cell, class string, promise appnote.Promise) {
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
