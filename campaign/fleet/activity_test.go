package fleet

import (
	"slices"
	"testing"
	"time"

	"pestle/campaign/stored"
	"pestle/history"
	"pestle/run/driver"
)

func TestACampaignSaysWhatEachRunIsDoing(t *testing.T) {
	var a activity
	start := time.Unix(0, 0)
	for seed := range uint64(3) {
		a.begin(stored.Run{Scenario: "orders", Seed: 3 - seed}, start)
	}
	var p driver.Progress
	p.Phase, p.Episode, p.Waiting = history.PhaseChaos, "episode 3 of 30", "broker-1 to become ready"
	a.observe(stored.Run{Scenario: "orders", Seed: 2}, pulse{Doing: describeProgress(p)})
	a.end(stored.Run{Scenario: "orders", Seed: 1})
	const want = "seed 2, 40 s: chaos phase, episode 3 of 30, waiting for broker-1 to become ready\nseed 3, 40 s: setting up"
	if got := describeRuns(a.list(), false, start.Add(40*time.Second)); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestACampaignKnowsTheFirstViolationOfARun(t *testing.T) {
	var a activity
	start := time.Unix(0, 0)
	a.begin(stored.Run{Scenario: "orders", Seed: 1}, start)
	first := &driver.Finding{Property: "comes-back", Text: "broker-1 crashed"}
	latest := &driver.Finding{Property: "producer-progress", Text: "no send was acked", Earlier: first}
	a.observe(stored.Run{Scenario: "orders", Seed: 1}, pulse{Doing: "chaos phase", Found: firstViolation(latest)})
	p := Progress{Runs: describeRuns(a.list(), true, start.Add(9*time.Second))}
	if got := p.Violations(); !slices.Equal(got, []string{"orders, seed 1: comes-back: broker-1 crashed"}) {
		t.Errorf("the violations are %q", got)
	}
	if got := p.WithoutViolations().Runs; got != "orders, seed 1, 9 s: chaos phase; FAILS comes-back" {
		t.Errorf("the runs are %q", got)
	}
}

func TestARunsForecastFollowsItsPace(t *testing.T) {
	const s = time.Second
	f := forecast{chaos: 100 * s}
	for _, step := range []struct {
		phase               string
		age, planTime, want time.Duration
	}{
		{history.PhaseBoot, 2 * s, 0, 110 * s},
		{history.PhaseChaos, 20 * s, 0, 110 * s},
		{history.PhaseChaos, 160 * s, 20 * s, 330 * s}, // a quarter of the plan's pace
		{history.PhaseDrain, 500 * s, 100 * s, 10 * s},
		{history.PhaseDrain, 600 * s, 100 * s, s},
	} {
		var p driver.Progress
		p.Phase, p.PlanTime = step.phase, step.planTime
		if got := f.left(p, step.age); got != step.want {
			t.Errorf("%+v: %v are left", step, got)
		}
	}
}

func TestAForecastCountsTheTimeForWhichEpisodesStopThePlansClock(t *testing.T) {
	plan := Source{File: "mine.yaml", Text: "name: mine\nfaults: hazards", World: "process"}.samplePlans(nil)[0]
	f := newForecast(plan)
	if got := f.expectedUntil(0); got != 0 {
		t.Errorf("%v have passed at the start", got)
	}
	if got := f.expectedUntil(time.Duration(plan.Phases.Chaos)); got != f.chaos || got <= time.Duration(plan.Phases.Chaos) {
		t.Errorf("%v have passed at the end, want %v", got, f.chaos)
	}
}

func TestACampaignsEstimateFollowsItsRuns(t *testing.T) {
	now := time.Unix(1000, 0)
	slow := activeRun{began: now.Add(-time.Minute), left: 5 * time.Minute}
	for name, c := range map[string]struct {
		pace pace
		runs []activeRun
		open int64
		want time.Duration
	}{
		"the first of four":         {pace{}, []activeRun{slow}, 4, 23 * time.Minute},
		"two at once":               {pace{}, []activeRun{slow, slow}, 4, 11 * time.Minute},
		"the last":                  {pace{}, []activeRun{slow}, 1, 5 * time.Minute},
		"after a faster run":        {pace{finished: 1, worked: 2 * time.Minute}, []activeRun{slow}, 3, 13 * time.Minute},
		"no run can foresee an end": {pace{}, []activeRun{{began: now}}, 4, 0},
	} {
		if got := c.pace.timeLeft(c.runs, c.open, now); got != c.want {
			t.Errorf("%s: %v are left, want %v", name, got, c.want)
		}
	}
}

func TestARunInProgressSaysThatItsBrokerLacksCPU(t *testing.T) {
	p := driver.Progress{Busy: "broker-1 waited for a CPU for 12 of 20 s"}
	p.Phase = history.PhaseChaos
	if got := describeProgress(p); got != "chaos phase; "+p.Busy {
		t.Errorf("the run is described as %q", got)
	}
}
