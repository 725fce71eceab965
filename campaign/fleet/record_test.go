package fleet

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"pestle/campaign/result"
	"pestle/checker"
	"pestle/faults"
	"pestle/reports"
	"pestle/scenarios"
	"pestle/sim"
)

// One in twenty non-failing seeds is run twice to check determinism.
func TestRepeated(t *testing.T) {
	n := 0
	for seed := range uint64(100_000) {
		if repeated(seed) {
			n++
		}
	}
	if n < 4_800 || n > 5_200 {
		t.Errorf("%d of 100000 seeds, want about 5 %%", n)
	}
}

func planOf(t *testing.T, text string, seed uint64) scenarios.Plan {
	t.Helper()
	s, err := scenarios.Parse("tiny.yaml", []byte(text), nil)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := scenarios.Expand(s, seed)
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

// A run whose repeat has a different trace becomes a harness error, whatever its first
// outcome.
func TestRepeatFindsDivergence(t *testing.T) {
	plan := planOf(t, losing, 1)
	first, err := sim.Run(sim.Options{Plan: plan})
	if err != nil {
		t.Fatal(err)
	}
	r := result.Record{Outcome: reports.Failed}
	if repeat(plan, first, &r); !r.Repeated || r.Diverged || r.Outcome != reports.Failed || r.Error != "" {
		t.Errorf("a run and itself: %+v", r)
	}
	first.TraceHash++ // simulate a nondeterministic first run
	if repeat(plan, first, &r); !r.Diverged || r.Outcome != reports.HarnessError ||
		!strings.Contains(r.Error, "two runs of the same plan gave trace hash "+traceText(first.TraceHash)) ||
		!strings.HasSuffix(r.Error, "the simulation is not deterministic; the difference could not be reproduced") {
		t.Errorf("two runs: %+v", r)
	}
}

// A run's record contains the relevant parts of its verdict.
func TestRecordHoldsTheVerdict(t *testing.T) {
	verdict := checker.Verdict{
		Status: checker.Inconclusive,
		Reason: "the warm-up never ended; no-data-loss: drain not proven; seen too little; claim gave-up was not reached",
		Properties: []checker.Property{
			{Slug: "no-data-corruption", Required: true, Status: checker.Pass},
			{Slug: "message-ordering", Status: checker.NotApplicable},
			{Slug: "no-data-loss", Required: true, Status: checker.Inconclusive, Reason: "drain not proven; seen too little"},
			{Slug: "consumer-progress", Status: checker.Fail, Violations: []checker.Violation{{Cause: "late"}}},
		},
		Claims: []checker.Claim{{Name: "gave-up", Required: true}, {Name: "retried", Reached: true}, {Name: "resumed"}},
	}
	planned := []faults.Fault{{Ref: 1, Kind: faults.Reset}, {Ref: 2, Kind: faults.Kill}, {Ref: 3, Kind: faults.Kill}}
	happened := []faults.Entry{
		{Ref: 1, Effective: faults.Never, Reason: faults.ReasonNoEffect}, {Ref: 2, Effective: 5}, {Ref: 3, Effective: faults.Never, Reason: faults.ReasonNoEffect},
	}
	got := newRecord(verdict, reports.Run{Faults: reports.NewFaultSummary(planned, happened, nil)})
	want := result.Record{
		Outcome: reports.Inconclusive, Judged: true, MissedFaults: map[faults.Reason]int64{faults.ReasonNoEffect: 2},
		Missing: []string{"the warm-up never ended", "no-data-loss: drain not proven; seen too little", "claim gave-up was not reached"},
		NotPassed: map[string]checker.Status{
			"message-ordering": checker.NotApplicable, "no-data-loss": checker.Inconclusive, "consumer-progress": checker.Fail,
		},
		Faults: []result.FaultCount{{Kind: "kill", Planned: 2, Effective: 1}, {Kind: "reset", Planned: 1}},
		Claims: []string{"retried"},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("inconclusive:\n%s", diff)
	}

	verdict.Status, verdict.Reason = checker.Fail, ""
	verdict.Properties[3].Required = true
	verdict.Properties[3].Violations = []checker.Violation{{Cause: "late", T: 70, Detail: "a"}, {Cause: "late", T: 80}, {Cause: "stuck", T: 75, Detail: "b"}}
	got = newRecord(verdict, reports.Run{Origin: 50})
	violations := []result.Violation{
		{Property: "consumer-progress", Cause: "late", At: 20, Detail: "a"},
		{Property: "consumer-progress", Cause: "stuck", At: 25, Detail: "b"},
	}
	if diff := cmp.Diff(violations, got.Violations); got.Outcome != reports.Failed || diff != "" {
		t.Errorf("failed: outcome %s\n%s", got.Outcome, diff)
	}

	got = newRecord(verdict, reports.Run{HarnessError: "no disk"})
	if got.Outcome != reports.Failed || got.Error != "no disk" {
		t.Errorf("a violation, then a broken harness: %+v", got)
	}
}
