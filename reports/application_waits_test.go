package reports

import (
	"testing"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/scenarios"
	"pestle/services"
)

func TestAnUndecidedOrUnfinishedFaultHasNotPassed(t *testing.T) {
	verdict := checker.Verdict{Status: checker.Inconclusive, Undecided: []checker.Undecided{{Trial: "kill/a"}}}
	closed := history.Event{What: history.NoteAppClosed}
	_, html := applicationReports(t, verdict,
		history.Event{What: history.NoteAppStep, Try: 1, Text: "the ack"}, closed,
		history.Event{What: history.NoteAppStruck, Try: 1, Pos: "kill/a"}, closed,
		history.Event{What: history.NoteAppStruck, Try: 1, Pos: "reset/a"}, closed,
		history.Event{What: history.NoteAppStruck, Try: 1, Pos: "hold/a"},
	)
	wantParts(t, html, "kill before (undecided)", "reset<", "hold (not finished)")
}

func applicationAfter(plan scenarios.Plan, notes ...appnote.Note) *Application {
	plan.Workload.Application = &scenarios.Application{Command: []string{"service"}, Instances: 1}
	tally := newApplicationTally(plan)
	for _, n := range notes {
		tally.observe(new(history.AppNote(n)))
	}
	return &tally.Application
}

func TestAnInterruptedRunCountsTheFaultsThatWereLeft(t *testing.T) {
	first := appnote.Trial{Name: "kill/a"}
	notes := []appnote.Note{appnote.TrialBegan{Trial: first, Following: 9}, appnote.Struck{Trial: first}, appnote.Closed{}, appnote.TrialBegan{Following: 8}}
	const oneOfOne = "1 of 1 standard fault took effect"
	for _, test := range []struct {
		notes       int
		interrupted bool
		want        string
	}{
		{2, true, oneOfOne + "; the run was interrupted with 9 more to come"},
		{4, true, oneOfOne + "; the run was interrupted with 9 more to come"},
		{3, false, oneOfOne},
	} {
		a := applicationAfter(scenarios.Plan{Standard: &scenarios.Standard{}}, notes[:test.notes]...)
		if got := a.trialCount(test.interrupted); got != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
}

func TestAHintNamesTheRealLengthOfTheWait(t *testing.T) {
	plan := scenarios.Plan{Standard: &scenarios.Standard{Time: services.TimeSkipped, Long: services.LongWaits{Drain: 65 * minute}}}
	plan.Phases.DrainWithin = 70 * second
	queued := checker.Violation{Code: "input-stranded", Detail: "it is in " + appnote.PendingList}
	skipped := Run{Application: applicationAfter(plan)}
	wantParts(t, skipped.lossAdvice(checker.Verdict{}, queued), "is not lost", "raise phases.drain above 65m.")
	cut := Run{Application: applicationAfter(plan, appnote.WaitCut{Wait: appnote.DrainWait})}
	wantParts(t, cut.lossAdvice(checker.Verdict{}, queued), "raise phases.drain above 70s.")
	cutLate := Run{Application: applicationAfter(plan, appnote.WaitCut{Wait: appnote.DrainWait, Waited: 2400 * second})}
	wantParts(t, cutLate.lossAdvice(checker.Verdict{}, queued), "raise phases.drain above 40m.")
	cutOnce := Run{Application: applicationAfter(plan, appnote.WaitCut{Wait: appnote.DrainWait}, appnote.Overdue{Input: "producer-1-1"})}
	wantParts(t, cutOnce.lossAdvice(checker.Verdict{}, queued), "raise phases.drain above 65m.")
}
