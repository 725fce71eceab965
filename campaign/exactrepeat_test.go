package campaign

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/reports"
	"pestle/scenarios"
)

func TestOnlyAFailureThatRestsOnADeadlineIsRepeated(t *testing.T) {
	violated := func(slug string, class checker.Class, code string) checker.Property {
		return checker.Property{Slug: slug, Class: class, Status: checker.Fail, Total: 1, Violations: []checker.Violation{{Code: code, Trial: "kill/db"}}}
	}
	stall := violated(checker.ApplicationProgress, checker.Liveness, "application-stopped-working")
	loss := violated(checker.NoLostEffects, checker.Safety, "input-without-effect")
	repeat := violated(checker.NoRepeatedEffects, checker.Safety, "effect-repeated")
	coarse := appnote.Clock{CoarseJumps: 4000}
	for name, test := range map[string]struct {
		evidence clockEvidence
		violated []checker.Property
		want     bool
	}{
		"a stall":                            {clockEvidence{clock: coarse}, []checker.Property{stall}, true},
		"a stall without coarse jumps":       {clockEvidence{}, []checker.Property{stall}, false},
		"a stall with only earlier ones":     {clockEvidence{clock: coarse, coarseBefore: map[string]int{"kill/db": 4000}}, []checker.Property{stall}, false},
		"a stall beside a repeated effect":   {clockEvidence{clock: coarse}, []checker.Property{stall, repeat}, false},
		"a repeat after a late heartbeat":    {clockEvidence{clock: coarse, lateInTrial: map[string]bool{"kill/db": true}}, []checker.Property{repeat}, true},
		"the same in another trial":          {clockEvidence{clock: coarse, lateInTrial: map[string]bool{"hold/db": true}}, []checker.Property{repeat}, false},
		"a loss that a queue may still hold": {clockEvidence{clock: coarse}, []checker.Property{loss}, true},
		"a loss with an empty queue":         {clockEvidence{clock: coarse, queueEmpty: true}, []checker.Property{loss}, false},
		"the same in a service that ticks":   {clockEvidence{clock: coarse, queueEmpty: true, lateInDrain: 3000}, []checker.Property{loss}, true},
	} {
		if _, got := test.evidence.onDeadline(checker.Verdict{Status: checker.Fail, Properties: test.violated}); got != test.want {
			t.Errorf("%s: repeated is %v", name, got)
		}
	}
}

func TestLateTimersBelongToTheTrialInWhichTheyWereLate(t *testing.T) {
	reader := newEvidenceReader()
	struck := func(name string) appnote.Note { return appnote.Struck{Trial: appnote.Trial{Name: name}} }
	var events []history.Event
	for _, note := range []appnote.Note{
		appnote.TrialBegan{}, appnote.Clock{LateJumps: 5}, struck("outage/short"),
		appnote.TrialBegan{}, appnote.Clock{LateJumps: 5}, appnote.Clock{LateJumps: 9}, appnote.WaitCut{}, struck("hold/first"),
		appnote.TrialBegan{}, appnote.Clock{LateJumps: 9}, struck("kill/second"),
		appnote.TrialBegan{}, appnote.Clock{LateJumps: 10}, struck("hold/second"),
	} {
		events = append(events, history.AppNote(note))
	}
	events = append(events, history.Event{Ev: history.Phase, What: history.PhaseDrain})
	events = append(events, history.AppNote(appnote.Clock{LateJumps: 11}), history.AppNote(appnote.Clock{LateJumps: 18}))
	for i := range events {
		if err := reader.observe(&events[i]); err != nil {
			t.Fatal(err)
		}
	}
	if want := map[string]bool{"hold/first": true, "hold/second": true}; !maps.Equal(reader.lateInTrial, want) {
		t.Errorf("timers were late in %v, want %v", reader.lateInTrial, want)
	}
	if reader.lateInDrain != 7 {
		t.Errorf("%d jumps of the drain were late, want 7", reader.lateInDrain)
	}
}

func TestJumpsAreBlamedOnlyIfEveryComparisonAgrees(t *testing.T) {
	result := func(outcome reports.Outcome, delay time.Duration, cuts ...appnote.Wait) Result {
		a := &reports.Application{Clock: &reports.ApplicationClock{}, Trials: []reports.ApplicationTrial{{Delay: int64(delay)}}}
		for _, wait := range cuts {
			a.Clock.Cuts = append(a.Clock.Cuts, reports.WaitCut{Wait: string(wait), Waited: int64(40 * time.Second)})
		}
		return Result{Outcome: outcome, Run: reports.Run{Application: a}}
	}
	pass := result(reports.Passed, 0)
	fail := result(reports.Failed, 0)
	slow := result(reports.Passed, time.Minute)
	short := result(reports.Passed, time.Minute, appnote.OutageWait)
	for name, test := range map[string]struct {
		results []Result // of exact and coarse runs in turn
		want    string
	}{
		"it recurs":                    {[]Result{fail}, "blamed false; exact fail, waited 0s; outage 15m0s"},
		"it recurs in a short drain":   {[]Result{result(reports.Failed, 0, appnote.DrainWait)}, "blamed false; exact fail, waited 40s; outage 15m0s"},
		"a loop counts ticks":          {[]Result{slow, fail}, "blamed true; exact pass, waited 0s; outage 15m0s"},
		"it never recurs":              {[]Result{slow, pass}, "blamed false; exact pass, waited 0s; outage 15m0s"},
		"a heartbeat is late":          {[]Result{pass, fail, pass, fail, pass, fail}, "blamed true; exact pass, waited 0s; outage 15m0s"},
		"a race passes when coarse":    {[]Result{pass, fail, pass, fail, pass, pass}, "blamed false; exact pass, waited 0s; outage 15m0s"},
		"a race fails when exact":      {[]Result{pass, fail, fail}, "blamed false; exact-2 fail, waited 0s; outage 15m0s"},
		"it needs the whole outage":    {[]Result{short, pass}, "blamed false; exact inconclusive, waited 0s; outage 40s"},
		"a heartbeat on a busy host":   {[]Result{short, fail, pass, fail, pass, fail}, "blamed true; exact inconclusive, waited 0s; outage 40s"},
		"the wait for repeats was cut": {[]Result{result(reports.Passed, time.Minute, appnote.DrainWait)}, "blamed false; exact inconclusive, waited 0s; outage 15m0s"},
	} {
		plan := scenarios.Plan{Standard: &scenarios.Standard{Time: scenarios.TimeSkipped, Long: scenarios.LongWaits{Outage: int64(15 * time.Minute)}}}
		runs := 0
		var outage time.Duration // of the latest run
		repeat, blamed := compareJumps(plan, func(dir string, alone scenarios.Plan) (Result, error) {
			if want := []string{scenarios.TimeExact, scenarios.TimeSkipped}[runs%2]; alone.Standard.Time != want || runs == len(test.results) {
				t.Fatalf("%s: unexpected run %s with the time %s", name, dir, alone.Standard.Time)
			}
			outage = time.Duration(alone.Standard.Long.Outage)
			runs++
			return test.results[runs-1], nil
		})
		got := fmt.Sprintf("blamed %v; %s %s, waited %v; outage %v", blamed, repeat.Dir, repeat.Status, time.Duration(repeat.Waited), outage)
		if got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
		if runs != len(test.results) {
			t.Errorf("%s: got %d runs, want %d", name, runs, len(test.results))
		}
	}
}

func TestAnInterruptedRunMayHaveJumpedWithoutANote(t *testing.T) {
	run := reports.Run{Application: &reports.Application{Clock: &reports.ApplicationClock{}}}
	if mayHaveJumped(run) {
		t.Error("a whole run that skipped nothing has jumped")
	}
	run.Partial = true
	if !mayHaveJumped(run) {
		t.Error("an interrupted run cannot have jumped")
	}
}
