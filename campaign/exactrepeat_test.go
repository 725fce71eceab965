package campaign

import (
	"testing"
	"time"

	"pestle/checker"
	"pestle/internal/appnote"
	"pestle/reports"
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
		"a loss that a queue may still hold": {clockEvidence{clock: coarse}, []checker.Property{loss}, true},
		"a loss with an empty queue":         {clockEvidence{clock: coarse, queueEmpty: true}, []checker.Property{loss}, false},
		"the same in a service that ticks":   {clockEvidence{clock: coarse, queueEmpty: true, lateInDrain: 3000}, []checker.Property{loss}, true},
	} {
		if _, got := test.evidence.onDeadline(checker.Verdict{Status: checker.Fail, Properties: test.violated}); got != test.want {
			t.Errorf("%s: repeated is %v", name, got)
		}
	}
}

func TestOnlyAWholeRepeatThatPassedSlowlyCanBlameTheJumps(t *testing.T) {
	const second = int64(time.Second)
	for name, test := range map[string]struct {
		outcome reports.Outcome
		delay   int64
		cuts    []reports.WaitCut
		want    bool
	}{
		"it passed after a minute":  {reports.Passed, 60 * second, nil, true},
		"it passed at once":         {reports.Passed, second, nil, false},
		"it failed":                 {reports.Failed, 60 * second, nil, false},
		"its long outage was short": {reports.Passed, 60 * second, []reports.WaitCut{{Wait: "outage"}}, false},
	} {
		a := &reports.Application{Clock: &reports.ApplicationClock{Cuts: test.cuts}, Trials: []reports.ApplicationTrial{{Delay: test.delay}}}
		if got := mayBlameJumps(Result{Outcome: test.outcome, Run: reports.Run{Application: a}}); got != test.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
