package campaign

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/rundir"
	"pestle/reports"
	"pestle/scenarios"
	"pestle/services"
)

func TestOnlyAFailureThatRestsOnADeadlineIsRepeated(t *testing.T) {
	violated := func(slug string, class checker.Class, code string) checker.Property {
		return checker.Property{Slug: slug, Class: class, Status: checker.Fail, Total: 1, Violations: []checker.Violation{{Code: code, Trial: "outage/db", T: 1}}}
	}
	stall := violated(checker.ApplicationProgress, checker.Liveness, "application-stopped-working")
	loss := violated(checker.NoLostEffects, checker.Safety, "input-without-effect")
	repeat := violated(checker.NoRepeatedEffects, checker.Safety, "effect-repeated")
	coarse := appnote.Clock{CoarseJumps: 4000}
	killed := violated(checker.NoRepeatedEffects, checker.Safety, "effect-repeated")
	killed.Violations[0].Trial = "kill/db"
	after := func(drain stretch) clockEvidence {
		return clockEvidence{clock: coarse, episodes: []episode{{0, drain}}}
	}
	for name, test := range map[string]struct {
		evidence clockEvidence
		violated []checker.Property
		want     bool
	}{
		"a stall":                            {clockEvidence{clock: coarse}, []checker.Property{stall}, true},
		"a stall without coarse jumps":       {clockEvidence{}, []checker.Property{stall}, false},
		"a stall with only earlier ones":     {clockEvidence{clock: coarse, coarseBefore: map[string]int{"outage/db": 4000}}, []checker.Property{stall}, false},
		"a stall beside a repeated effect":   {clockEvidence{clock: coarse}, []checker.Property{stall, repeat}, false},
		"a repeat after a late heartbeat":    {clockEvidence{clock: coarse, trials: map[string]stretch{"outage/db": {late: 1}}}, []checker.Property{repeat}, true},
		"the same in another trial":          {clockEvidence{clock: coarse, trials: map[string]stretch{"hold/db": {late: 1}}}, []checker.Property{repeat}, false},
		"a loss that a queue may still hold": {clockEvidence{clock: coarse}, []checker.Property{loss}, true},
		"a loss with an empty queue":         {clockEvidence{clock: coarse, queueEmpty: true}, []checker.Property{loss}, false},
		"the same in a service that ticks":   {clockEvidence{clock: coarse, queueEmpty: true, episodes: []episode{{0, stretch{late: 3000}}}}, []checker.Property{loss}, true},

		"a loss after a punctual hour":    {after(stretch{length: ampleWait}), []checker.Property{loss}, false},
		"a loss after a short wait":       {after(stretch{length: int64(time.Minute)}), []checker.Property{loss}, true},
		"a loss after an hour of ticks":   {after(stretch{length: ampleWait, late: 700}), []checker.Property{loss}, true},
		"a repeat after a kill at a step": {clockEvidence{clock: coarse, trials: map[string]stretch{"kill/db": {late: 9}}}, []checker.Property{killed}, false},
		"a stall of a punctual hour": {
			clockEvidence{clock: coarse, trials: map[string]stretch{"outage/db": {length: ampleWait}}}, []checker.Property{stall}, false,
		},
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
		events[i].T = int64(i)
		if err := reader.observe(&events[i]); err != nil {
			t.Fatal(err)
		}
	}
	want := map[string]stretch{"outage/short": {3, 0}, "hold/first": {5, 4}, "kill/second": {3, 1}, "hold/second": {3, 1}}
	if !maps.Equal(reader.trials, want) {
		t.Errorf("the trials are %v, want %v", reader.trials, want)
	}
}

func TestOneWaitDoesNotVouchForAnother(t *testing.T) {
	reader := newEvidenceReader()
	for _, trial := range []struct {
		at   int64
		name string
		late int
	}{{1, "kill/db", 0}, {1 + ampleWait, "outage/db", 2}, {11 + ampleWait, "input/empty", 502}} {
		var began appnote.TrialBegan
		began.Name = trial.name
		for _, note := range []appnote.Note{began, appnote.Clock{LateJumps: trial.late}} {
			e := history.AppNote(note)
			e.T = trial.at
			if err := reader.observe(&e); err != nil {
				t.Fatal(err)
			}
		}
	}
	for at, want := range map[int64]stretch{ampleWait: {length: ampleWait, late: 2}, 20 + ampleWait: {length: 10, late: 500}} {
		if got := reader.episodeAt(at); got != want {
			t.Errorf("at %d: got %+v, want %+v", at, got, want)
		}
	}
}

func TestAFailureIsPrintedBeforeItsRepeatAndSurvivesAnInterrupt(t *testing.T) {
	dir := t.TempDir()
	note := history.AppNote(appnote.Clock{CoarseJumps: 600})
	note.Seq, note.T, note.Src = 1, 1, scenarios.Harness
	line, _ := json.Marshal(note)
	path := rundir.History(dir, scenarios.Harness)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, append(line, '\n'), 0o644); err != nil {
		t.Fatal(err)
	}
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var printed string
	o := Options{Dir: dir, Line: func(text string) {
		printed += text
		interrupt()
	}}
	stall := checker.Property{
		Slug: checker.ApplicationProgress, Class: checker.Liveness, Status: checker.Fail, Total: 1,
		Violations: []checker.Violation{{Headline: "the worker hangs"}},
	}
	plan := scenarios.Plan{Workload: scenarios.Workload{Application: &scenarios.Application{}}, Standard: &scenarios.Standard{Time: services.TimeSkipped}}
	_, blamed := repeatExactly(ctx, plan, o, checker.Verdict{Status: checker.Fail, Properties: []checker.Property{stall}})
	if !strings.HasPrefix(printed, "note: the run has violated application-progress: the worker hangs.") {
		t.Errorf("printed %q", printed)
	}
	if blamed {
		t.Error("the failure was discarded")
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
		plan := scenarios.Plan{Standard: &scenarios.Standard{Time: services.TimeSkipped, Long: services.LongWaits{Outage: int64(15 * time.Minute)}}}
		runs := 0
		var outage time.Duration // of the latest run
		repeat, blamed := compareJumps(plan, func(dir string, alone scenarios.Plan) (Result, error) {
			if want := []string{services.TimeExact, services.TimeSkipped}[runs%2]; alone.Standard.Time != want || runs == len(test.results) {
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
