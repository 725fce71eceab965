package report

import (
	"strings"
	"testing"

	"pestle/internal/appnote"
	"pestle/services"
	"pestle/services/check"
)

func wantParts(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing from %.2000s", part, text)
		}
	}
}

func lossIn(class, trial, id string) check.Violation {
	return check.Violation{ID: id, Code: check.CauseNoEffect, FaultClass: class, Trial: trial}
}

func losing(list ...check.Violation) Verdict {
	return Verdict{Failed: true, Properties: []Property{{Slug: check.NoLostEffects, Violations: list}}, Main: list[0], MainProperty: check.NoLostEffects}
}

func warningsAfter(notes ...appnote.Note) string {
	return strings.Join(Run{Application: applicationAfter(services.Plan{Standard: &services.Standard{}}, notes...)}.Warnings(), "\n")
}

func TestDeadLetterWarningSaysHowToMakeItFail(t *testing.T) {
	verdict := Verdict{Table: check.Table{
		Classes: []check.ClassResult{{Class: "crash", Promises: []string{"no-loss"}}},
		Tolerated: []check.Tolerated{
			{Class: "crash", Promise: "no-repeat", Total: 1},
			{Class: "crash", Promise: "no-dead-letter", Total: 2, Example: check.Violation{Headline: "input a is set aside", Detail: "it is in a list"}},
		},
	}}
	const want = "Input a is set aside: it is in a list. There are 2 such cases. To make this fail the run: --set 'application.promises.crash=[no-loss,no-dead-letter]'"
	if got := strings.Join(new(Application).toleratedWarnings(verdict), "\n"); got != want {
		t.Errorf("got %q", got)
	}
}

func TestHintFollowsFromTheSteps(t *testing.T) {
	a := &Application{Standard: true, Steps: []Step{{Number: 1, Name: "the ack"}, {Number: 2, Name: "a read without a kill"}, {Number: 3, Name: "the insert"}}, Trials: []Trial{
		{Name: "kill/ack", Step: 1, Input: "a"}, {Name: "kill/insert", Step: 3, Input: "b"}, {Name: "hold-kill/insert", Step: 3, Input: "c"},
	}}
	for want, verdict := range map[string]Verdict{
		"A crash does this even before the first":  losing(lossIn("crash", "kill/insert", "b"), lossIn("crash", "kill/ack", "a")),
		"The input did not come back after step 1": losing(lossIn("crash", "kill/insert", "b")),
		"Other threads wrote":                      losing(lossIn("crash", "hold-kill/insert", "c")),
		"If the input only waits for a retry":      losing(lossIn("crash", "hold-kill/insert", "c"), lossIn("crash", "kill/insert", "b")),
		"If the input only waits":                  losing(lossIn("crash", "kill/insert", "another")),
	} {
		if got := (Run{Application: a, Verdict: verdict}).advice(); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestHintSaysThatAnInputCameBack(t *testing.T) {
	for again, cameBack := range map[string]bool{"worker-1 handles b": true, "relay-1 handles b": false} {
		run := Run{Application: &Application{Standard: true}, Timeline: []Moment{{Text: "worker-1 handles b"}, {FaultEnded: true}, {Text: again}}}
		run.Verdict = losing(lossIn("crash", "kill/insert", "b"))
		hint := run.advice()
		if strings.Contains(hint, "got the input again") != cameBack {
			t.Errorf("after %q, the hint is %q", again, hint)
		}
	}
}

func TestHintNamesTheLastStepThatLoses(t *testing.T) {
	for want, answers := range map[string]bool{"make it after step 3": false, "queue or table until step 3": true} {
		a := &Application{Standard: true, Steps: []Step{{Number: 1, answers: answers}, {Number: 2}, {Number: 3}}, Trials: []Trial{
			{Name: "kill/a", Step: 1, Input: "a"}, {Name: "kill/b", Step: 2, Input: "b"}, {Name: "kill/c", Step: 3, Input: "c"},
		}}
		wantParts(t, Run{Application: a, Verdict: losing(lossIn("crash", "kill/b", "b"), lossIn("crash", "kill/c", "c"))}.advice(), want)
	}
}

func TestASwallowedSignalGetsAWarning(t *testing.T) {
	wantParts(t, warningsAfter(appnote.Caveat{Kind: appnote.SignalSwallowed, Text: "Use exec."}), "Use exec.")
}

func TestASilenceThatOnlyTCPEndsGetsAWarning(t *testing.T) {
	silence := appnote.Struck{Trial: appnote.Trial{Name: "idle-silence/db", What: "a silence of db"}}
	wantParts(t, warningsAfter(silence, appnote.Restored{TCPLimit: 7875 * second}), "After a silence of db", "TCP would take 131 minutes")
	if got := warningsAfter(silence, appnote.Restored{TCPLimit: 90 * second}); got != "" {
		t.Errorf("a short keepalive gets the warning %q", got)
	}
}
