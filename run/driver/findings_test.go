package driver

import (
	"slices"
	"testing"

	"pestle/checker"
	"pestle/history"
	"pestle/scenarios"
	"pestle/services/app"
)

func TestFindingsAreCollectedBetweenFaultsOnceForEachCause(t *testing.T) {
	var violations []checker.Violation
	l := &runner{}
	l.Plan.Workload.Application = &scenarios.Application{}
	l.Plan.Standard = &scenarios.Standard{}
	l.app = &app.App{Options: app.Options{Plan: l.Plan.Service()}}
	l.Sink = func(*history.Event) error { return nil }
	l.Verdict = func() checker.Verdict {
		return checker.Verdict{Properties: []checker.Property{{Slug: checker.NoLostEffects, Violations: violations}}}
	}
	for _, step := range []struct {
		trial, class, note string
		want               []string
	}{
		{"kill/1", "crash", history.NoteAppStalled, nil},
		{"kill/2", "crash", history.NoteAppDrained, []string{"kill/1"}},
		{"stop/1", "deployment", history.NoteAppTrial, []string{"stop/1", "kill/1"}},
	} {
		violations = append(violations, checker.Violation{Code: "input-without-effect", Trial: step.trial, FaultClass: step.class})
		if err := l.sink(&history.Event{Ev: history.Note, What: step.note}); err != nil {
			t.Fatal(err)
		}
		var got []string
		for f := l.found; f != nil; f = f.Earlier {
			got = append(got, f.Trial)
		}
		if !slices.Equal(got, step.want) {
			t.Errorf("after %s: got %q, want %q", step.note, got, step.want)
		}
	}
}

// runnerWith returns a runner with standard faults whose verdict is fixed.
func runnerWith(verdict checker.Verdict) *runner {
	l := &runner{}
	l.Plan.Workload.Application = &scenarios.Application{}
	l.Plan.Standard = &scenarios.Standard{}
	l.app = &app.App{Options: app.Options{Plan: l.Plan.Service()}}
	l.Sink = func(*history.Event) error { return nil }
	l.Verdict = func() checker.Verdict {
		v := verdict
		v.Properties = slices.Clone(v.Properties)
		return v
	}
	return l
}

func TestOnlyAStallOfTheWholeApplicationIsAFindingAtOnce(t *testing.T) {
	stall := checker.Property{Slug: checker.ApplicationProgress, Violations: []checker.Violation{{Code: "application-stopped-working"}}}
	for instance, want := range map[string]bool{"": true, "application-2": false} {
		l := runnerWith(checker.Verdict{Properties: []checker.Property{stall}})
		if err := l.sink(&history.Event{Ev: history.Note, What: history.NoteAppStalled, Target: instance}); err != nil {
			t.Fatal(err)
		}
		if got := l.found != nil; got != want {
			t.Errorf("after the stall of %q, found is %v", instance, got)
		}
	}
}

func TestASuspicionIsPickedUpOnceForEachOpenPromise(t *testing.T) {
	l := runnerWith(checker.Verdict{
		Classes: []checker.ClassResult{{Class: "outage", NoLoss: checker.Cell{Status: checker.CellViolated}}},
		Undecided: []checker.Undecided{
			{Trial: "kill/1", Class: "crash", Promise: "no-loss", Promised: true},
			{Trial: "kill/2", Class: "crash", Promise: "no-loss", Promised: true},
			{Trial: "outage/1", Class: "outage", Promise: "no-loss", Promised: true},
			{Trial: "input/empty", Class: "bad-input", Promise: "no-loss"},
		},
	})
	if err := l.sink(&history.Event{Ev: history.Note, What: history.NoteAppClosed}); err != nil {
		t.Fatal(err)
	}
	if got := l.suspected; got == nil || got.Trial != "kill/1" || got.Earlier != nil {
		t.Errorf("got the suspicions %+v", got)
	}
	if l.hasFailed() {
		t.Error("a suspicion has failed the run")
	}
}

func TestTheExactRepeatOfAFindingHasNoSuspicion(t *testing.T) {
	l := runnerWith(checker.Verdict{Undecided: []checker.Undecided{{Trial: "kill/1", Class: "crash", Promise: "no-loss", Promised: true}}})
	l.Plan.Standard.Long.Brief = true
	if err := l.sink(&history.Event{Ev: history.Note, What: history.NoteAppClosed}); err != nil {
		t.Fatal(err)
	}
	if l.suspected != nil {
		t.Errorf("got the suspicions %+v", l.suspected)
	}
}
