package report

import (
	"strings"
	"testing"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services/check"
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
		tally := &Tally{handlers: map[string][]string{}, effects: map[string][]int64{}, delays: delays{pending: map[string]*pendingInput{}}}
		tally.Clock = &Clock{}
		observe := func(each timed) {
			e := history.AppNote(each.note)
			e.T = each.at
			tally.Observe(&e)
		}
		observe(timed{1, appnote.TrialBegan{Trial: crash}})
		tally.Observe(&history.Event{T: 2, Ev: history.Attempt, ID: input, Try: 1})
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
	a := &Application{Clock: &Clock{Stopped: why, Cuts: []WaitCut{outage, outage, {Wait: "drain", Waited: 70 * second, Planned: 3900 * second, Why: why}}}}
	want := "Time passed normally, because " + why + ". So a long outage lasted 10 seconds instead of 15 minutes, and the drain lasted 70 seconds instead of 65 minutes."
	if got := a.unskipped(); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestASecondNoteCorrectsATrial(t *testing.T) {
	tally := &Tally{}
	for _, what := range []string{"an outage of 15m", "an outage of 17s"} {
		e := history.AppNote(appnote.Struck{Trial: appnote.Trial{Name: "outage/long-idle", What: what}})
		tally.Observe(&e)
	}
	if len(tally.Trials) != 1 || tally.Trials[0].What != "an outage of 17s" {
		t.Errorf("got %+v", tally.Trials)
	}
}

func TestARepeatThatFailedInAShortWaitSaysSo(t *testing.T) {
	repeat := &ExactRepeat{Dir: "exact", Status: failed, Waited: 180 * second}
	const want = "The failure recurs with exact jumps of the clock (exact/). That run waited only 3 minutes for the application; pestle replay --real-time waits in full."
	if got := repeat.Sentence(); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestTheAdviceOnAStallNamesTheKeyThatSetsItsDeadline(t *testing.T) {
	stall := check.Violation{Code: "application-stopped-working", ID: "producer-1-1"}
	verdict := Verdict{Main: stall, MainProperty: check.ApplicationProgress}
	for standard, want := range map[bool]string{true: "raise standard.recover_within.", false: "raise phases.drain and phases.recovery."} {
		run := Run{Application: &Application{Standard: standard}, Verdict: verdict}
		if got := run.advice(); !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want it to end with %q", got, want)
		}
	}
}
