package reports

import (
	"strings"
	"testing"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/appnote"
)

func TestTheLongestDelayIsALowerBound(t *testing.T) {
	const input, minute = "producer-1-1", 60 * second
	crash := appnote.Trial{Name: "kill/db", What: "a crash", Input: input}
	outage := appnote.Trial{Name: "outage/long-idle", What: "an outage"}
	type timed struct {
		at   int64
		note appnote.Note
	}
	for name, test := range map[string]struct {
		then []timed
		want string
	}{
		"a lease of an hour": {
			[]timed{{50 * minute, appnote.EffectsRead{}}, {60 * minute, appnote.Handled{Input: input}}},
			"From the end of a crash, input producer-1-1 waits 60 minutes for its effect.",
		},
		"the id is hidden": {
			[]timed{{50 * minute, appnote.EffectsRead{}}},
			"From the end of a crash, input producer-1-1 waits at least 50 minutes for its effect. Pestle found the effect 60 minutes after the input was sent.",
		},
		"another fault came between": {
			[]timed{{minute, appnote.TrialBegan{Trial: outage}}, {31 * minute, appnote.Checked{}}, {60 * minute, appnote.Handled{Input: input}}},
			"From the end of a crash, input producer-1-1 waits at least 30 minutes for its effect. Pestle found the effect 60 minutes after the input was sent.",
		},
		"jumps made timers late": {
			[]timed{{60 * minute, appnote.Handled{Input: input}}, {60 * minute, appnote.Clock{LateJumps: 1}}},
			"From the end of a crash, input producer-1-1 waits 60 minutes for its effect. Skipped time made short timers late, so the real delay may be shorter.",
		},
		"only a restart ended the wait": {[]timed{{59 * minute, appnote.Stalled{}}, {60 * minute, appnote.Handled{Input: input}}}, ""},
		"the effect was only read late": {nil, ""},
	} {
		tally := &applicationTally{handlers: map[string][]string{}, effects: map[string][]int64{}, delays: delays{pending: map[string]*pendingInput{}}}
		tally.Clock = &ApplicationClock{}
		observe := func(each timed) {
			e := history.AppNote(each.note)
			e.T = each.at
			tally.observe(&e)
		}
		observe(timed{1, appnote.TrialBegan{Trial: crash}})
		tally.observe(&history.Event{T: 2, Ev: history.Attempt, ID: input, Try: 1})
		observe(timed{3, appnote.Struck{Trial: crash}})
		observe(timed{4, appnote.Checked{}})
		for _, each := range test.then {
			observe(each)
		}
		observe(timed{60*minute + 1, appnote.Effect{Input: input}})
		if got := tally.longestDelay(); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestAWarningNamesTheReasonAndEachKindOfCutWait(t *testing.T) {
	const why = "app is connected to 10.0.0.1:5432, which is outside the run"
	outage := WaitCut{Wait: "outage", Waited: 10 * second, Planned: 900 * second, Why: why}
	a := &Application{Clock: &ApplicationClock{Stopped: why, Cuts: []WaitCut{outage, outage, {Wait: "drain", Waited: 70 * second, Planned: 3900 * second, Why: why}}}}
	want := "Time passed normally, because " + why + ". So a long outage lasted 10 seconds instead of 15 minutes, and the drain lasted 70 seconds instead of 65 minutes."
	if got := a.unskipped(); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestASecondNoteCorrectsATrial(t *testing.T) {
	tally := &applicationTally{}
	for _, what := range []string{"an outage of 15m", "an outage of 17s"} {
		e := history.AppNote(appnote.Struck{Trial: appnote.Trial{Name: "outage/long-idle", What: what}})
		tally.observe(&e)
	}
	if len(tally.Trials) != 1 || tally.Trials[0].What != "an outage of 17s" {
		t.Errorf("got %+v", tally.Trials)
	}
}

func TestARepeatThatFailedInAShortWaitSaysSo(t *testing.T) {
	repeat := &ExactRepeat{Dir: "exact", Status: Failed, Waited: 180 * second}
	const want = "The failure recurs with exact jumps of the clock (exact/). That run waited only 3 minutes for the application; pestle replay --real-time waits in full."
	if got := repeat.sentence(); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestTheAdviceOnAStallNamesTheKeyThatSetsItsDeadline(t *testing.T) {
	stall := checker.Violation{Code: "application-stopped-working", ID: "producer-1-1"}
	verdict := checker.Verdict{Status: checker.Fail, Properties: []checker.Property{
		{Slug: checker.ApplicationProgress, Status: checker.Fail, Total: 1, Violations: []checker.Violation{stall}},
	}}
	for standard, want := range map[bool]string{true: "raise standard.recover_within.", false: "raise phases.drain and phases.recovery."} {
		run := Run{Application: &Application{Standard: standard}}
		if got := run.applicationAdvice(verdict); !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want it to end with %q", got, want)
		}
	}
}

func TestALongWaitIsDrawnShort(t *testing.T) {
	list := folds{{10 * second, 910 * second}, {920 * second, 4520 * second}}
	for actual, drawn := range map[int64]int64{5: 5, 310: 11, 910: 13, 915: 18, 4520: 26, 4530: 36} {
		if got := list.drawn(actual * second); (got+millisecond)/second != drawn {
			t.Errorf("%d s is drawn at %d ns, want %d s", actual, got, drawn)
		}
		if got := list.actual(drawn * second); (got+millisecond)/second != actual {
			t.Errorf("%d s shows %d ns, want %d s", drawn, got, actual)
		}
	}
}
