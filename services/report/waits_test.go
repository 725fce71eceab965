package report

import (
	"testing"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services"
	"pestle/services/check"
)

func applicationAfter(plan services.Plan, notes ...appnote.Note) *Application {
	plan.Application = &services.Application{Command: []string{"service"}, Instances: 1}
	tally := NewTally(plan)
	for _, n := range notes {
		tally.Observe(new(history.AppNote(n)))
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
		a := applicationAfter(services.Plan{Standard: &services.Standard{}}, notes[:test.notes]...)
		if got := a.trialCount(test.interrupted); got != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
}

func TestAHintNamesTheRealLengthOfTheWait(t *testing.T) {
	plan := services.Plan{Standard: &services.Standard{Time: services.TimeSkipped, Long: services.LongWaits{Drain: 65 * minute}}}
	plan.Phases.DrainWithin = 70 * second
	queued := check.Violation{Code: "input-stranded", Detail: "it is in " + appnote.PendingList}
	skipped := Run{Application: applicationAfter(plan)}
	wantParts(t, skipped.lossAdvice(queued), "is not lost", "raise phases.drain above 65m.")
	cut := Run{Application: applicationAfter(plan, appnote.WaitCut{Wait: appnote.DrainWait})}
	wantParts(t, cut.lossAdvice(queued), "raise phases.drain above 70s.")
	cutLate := Run{Application: applicationAfter(plan, appnote.WaitCut{Wait: appnote.DrainWait, Waited: 2400 * second})}
	wantParts(t, cutLate.lossAdvice(queued), "raise phases.drain above 40m.")
	cutOnce := Run{Application: applicationAfter(plan, appnote.WaitCut{Wait: appnote.DrainWait}, appnote.Overdue{Input: "producer-1-1"})}
	wantParts(t, cutOnce.lossAdvice(queued), "raise phases.drain above 65m.")
}
