package report

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services"
	"pestle/services/check"
)

func TestOnlyAFailureThatRestsOnADeadlineIsRepeated(t *testing.T) {
	violated := func(slug string, isLiveness bool, code string) Property {
		return Property{Slug: slug, IsLiveness: isLiveness, Total: 1, Violations: []check.Violation{{Code: code, Trial: "outage/db", T: 1}}}
	}
	stall := violated(check.ApplicationProgress, true, "application-stopped-working")
	loss := violated(check.NoLostEffects, false, "input-without-effect")
	repeat := violated(check.NoRepeatedEffects, false, "effect-repeated")
	coarse := appnote.Clock{CoarseJumps: 4000}
	killed := violated(check.NoRepeatedEffects, false, "effect-repeated")
	killed.Violations[0].Trial = "kill/db"
	after := func(drain stretch) clockEvidence {
		return clockEvidence{clock: coarse, episodes: []episode{{0, drain}}}
	}
	for name, test := range map[string]struct {
		evidence clockEvidence
		violated []Property
		want     bool
	}{
		"a stall":                            {clockEvidence{clock: coarse}, []Property{stall}, true},
		"a stall without coarse jumps":       {clockEvidence{}, []Property{stall}, false},
		"a stall with only earlier ones":     {clockEvidence{clock: coarse, coarseBefore: map[string]int{"outage/db": 4000}}, []Property{stall}, false},
		"a stall beside a repeated effect":   {clockEvidence{clock: coarse}, []Property{stall, repeat}, false},
		"a repeat after a late heartbeat":    {clockEvidence{clock: coarse, trials: map[string]stretch{"outage/db": {late: 1}}}, []Property{repeat}, true},
		"the same in another trial":          {clockEvidence{clock: coarse, trials: map[string]stretch{"hold/db": {late: 1}}}, []Property{repeat}, false},
		"a loss that a queue may still hold": {clockEvidence{clock: coarse}, []Property{loss}, true},
		"a loss with an empty queue":         {clockEvidence{clock: coarse, queueEmpty: true}, []Property{loss}, false},
		"the same in a service that ticks":   {clockEvidence{clock: coarse, queueEmpty: true, episodes: []episode{{0, stretch{late: 3000}}}}, []Property{loss}, true},

		"a loss after a punctual hour":    {after(stretch{length: ampleWait}), []Property{loss}, false},
		"a loss after a short wait":       {after(stretch{length: int64(time.Minute)}), []Property{loss}, true},
		"a loss after an hour of ticks":   {after(stretch{length: ampleWait, late: 700}), []Property{loss}, true},
		"a repeat after a kill at a step": {clockEvidence{clock: coarse, trials: map[string]stretch{"kill/db": {late: 9}}}, []Property{killed}, false},
		"a stall of a punctual hour": {
			clockEvidence{clock: coarse, trials: map[string]stretch{"outage/db": {length: ampleWait}}}, []Property{stall}, false,
		},
	} {
		if _, got := test.evidence.OnDeadline(Verdict{Failed: true, Main: test.violated[0].Violations[0], Properties: test.violated}); got != test.want {
			t.Errorf("%s: repeated is %v", name, got)
		}
	}
}

func TestLateTimersBelongToTheTrialInWhichTheyWereLate(t *testing.T) {
	reader := NewJumps()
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
		reader.Observe(&events[i])
	}
	want := map[string]stretch{"outage/short": {3, 0}, "hold/first": {5, 4}, "kill/second": {3, 1}, "hold/second": {3, 1}}
	if !maps.Equal(reader.trials, want) {
		t.Errorf("the trials are %v, want %v", reader.trials, want)
	}
}

func TestOneWaitDoesNotVouchForAnother(t *testing.T) {
	reader := NewJumps()
	for _, trial := range []struct {
		at   int64
		name string
		late int
	}{{1, "kill/db", 0}, {1 + ampleWait, "outage/db", 2}, {11 + ampleWait, "input/empty", 502}} {
		var began appnote.TrialBegan
		began.Name = trial.name
		if trial.name == "input/empty" {
			began.Class = appnote.BadInput
		}
		for _, note := range []appnote.Note{began, appnote.Clock{LateJumps: trial.late}} {
			e := history.AppNote(note)
			e.T = trial.at
			reader.Observe(&e)
		}
	}
	for at, want := range map[int64]stretch{ampleWait: {length: ampleWait, late: 2}, 20 + ampleWait: {length: 10, late: 500}} {
		if got := reader.episodeAt(at); got != want {
			t.Errorf("at %d: got %+v, want %+v", at, got, want)
		}
	}
}

func TestJumpsAreBlamedOnlyIfEveryComparisonAgrees(t *testing.T) {
	result := func(outcome string, delay time.Duration, cuts ...appnote.Wait) Repeated {
		a := &Application{Clock: &Clock{}, Trials: []Trial{{Delay: int64(delay)}}}
		for _, wait := range cuts {
			a.Clock.Cuts = append(a.Clock.Cuts, WaitCut{Wait: string(wait), Waited: int64(40 * time.Second)})
		}
		return Repeated{Outcome: outcome, Application: a}
	}
	pass := result(passed, 0)
	fail := result(failed, 0)
	slow := result(passed, time.Minute)
	short := result(passed, time.Minute, appnote.OutageWait)
	for name, test := range map[string]struct {
		results []Repeated // of exact and coarse runs in turn
		want    string
	}{
		"it recurs":                    {[]Repeated{fail}, "blamed false; exact fail, waited 0s; outage 15m0s"},
		"it recurs in a short drain":   {[]Repeated{result(failed, 0, appnote.DrainWait)}, "blamed false; exact fail, waited 40s; outage 15m0s"},
		"a loop counts ticks":          {[]Repeated{slow, fail}, "blamed true; exact pass, waited 0s; outage 15m0s"},
		"it never recurs":              {[]Repeated{slow, pass}, "blamed false; exact pass, waited 0s; outage 15m0s"},
		"a heartbeat is late":          {[]Repeated{pass, fail, pass, fail, pass, fail}, "blamed true; exact pass, waited 0s; outage 15m0s"},
		"a race passes when coarse":    {[]Repeated{pass, fail, pass, fail, pass, pass}, "blamed false; exact pass, waited 0s; outage 15m0s"},
		"a race fails when exact":      {[]Repeated{pass, fail, fail}, "blamed false; exact-2 fail, waited 0s; outage 15m0s"},
		"it needs the whole outage":    {[]Repeated{short, pass}, "blamed false; exact inconclusive, waited 0s; outage 40s"},
		"a heartbeat on a busy host":   {[]Repeated{short, fail, pass, fail, pass, fail}, "blamed true; exact inconclusive, waited 0s; outage 40s"},
		"the wait for repeats was cut": {[]Repeated{result(passed, time.Minute, appnote.DrainWait)}, "blamed false; exact inconclusive, waited 0s; outage 15m0s"},
	} {
		plan := services.Plan{Standard: &services.Standard{Time: services.TimeSkipped, Long: services.LongWaits{Outage: int64(15 * time.Minute)}}}
		runs := 0
		var outage time.Duration // of the latest run
		repeat, blamed := CompareJumps(plan, func(dir string, alone services.Plan) (Repeated, error) {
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
	run := Run{Application: &Application{Clock: &Clock{}}}
	if run.State().MayHaveJumped {
		t.Error("a whole run that skipped nothing has jumped")
	}
	run.Interrupted = true
	if !run.State().MayHaveJumped {
		t.Error("an interrupted run cannot have jumped")
	}
}
