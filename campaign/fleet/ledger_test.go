package fleet

import (
	"errors"
	"strings"
	"testing"

	"pestle/campaign/result"
	"pestle/campaign/stored"
	"pestle/reports"
)

func TestWhichAttemptIsTheResultOfASeed(t *testing.T) {
	kinds := map[string]result.Record{
		"pass": {Outcome: reports.Passed}, "fail": {Outcome: reports.Failed}, "error": {Outcome: reports.HarnessError},
		"weak": {Outcome: reports.Inconclusive}, "starved": {Outcome: reports.Inconclusive, Overloaded: true},
		"diverged": {Outcome: reports.HarnessError, Diverged: true},
		"cut":      {Outcome: reports.Inconclusive, CutOff: result.CutByBudget}, "cut-fail": {Outcome: reports.Failed, CutOff: result.CutByKill},
	}
	for _, c := range []struct {
		lines, want string
		final       bool
		attempts    int
	}{
		{"cut", "", false, 1},
		{"cut cut pass", "pass", true, 2},
		{"cut-fail pass", "cut-fail", true, 1},
		{"error cut", "error", false, 1},
		{"error starved pass", "pass", true, 2},
		{"starved", "starved", false, 0},
		{"weak pass", "weak", true, 0},
		{"diverged pass", "diverged", true, 0},
		{"pass fail pass", "fail", true, 0},
	} {
		var l stored.Ledger
		for name := range strings.FieldsSeq(c.lines) {
			r := kinds[name]
			r.Dir = name
			l.Enter(r)
		}
		got := ""
		for _, r := range l.Records {
			got += r.Dir
		}
		if got != c.want {
			t.Errorf("%s: the result is %q, want %q", c.lines, got, c.want)
		}
		if l.IsFinal(stored.Run{}) != c.final {
			t.Errorf("%s: the result should be final: %v", c.lines, c.final)
		}
		if len(l.Attempts) != c.attempts {
			t.Errorf("%s: the attempts are %v, want %d", c.lines, l.Attempts, c.attempts)
		}
	}
}

func TestResumingRepeatsAHarnessErrorAndListsIt(t *testing.T) {
	o := options(t, tiny, 3)
	healthy := o.Worker
	o.Worker = append([]string{"/usr/bin/env", workerFailureVar + "=exit:2"}, healthy[1:]...)
	if c := carryOut(t, o); c.Status != reports.HarnessError {
		t.Fatalf("with a worker that exits: %s", c.Status)
	}
	o.Worker = healthy
	c := carryOut(t, o)
	if c.Runs != (result.Outcomes{Done: 3, Passed: 3}) {
		t.Errorf("after resuming: %+v", c.Runs)
	}
	if note := c.AttemptsNote(); !strings.Contains(note, "tiny seed 2 (repeated after a harness error)") {
		t.Errorf("the note is %q", note)
	}
}

func TestProgressDoesNotCountARunThatWillBeRepeated(t *testing.T) {
	o := options(t, tiny, 3)
	f, err := newFleet(o)
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(3) {
		if err := f.save(result.Record{Scenario: "tiny", Seed: seed + 1, Outcome: reports.HarnessError}); err != nil {
			t.Fatal(err)
		}
	}
	if err := f.results.close(); err != nil {
		t.Fatal(err)
	}
	shown := map[int64]bool{}
	o.Progress = func(p Progress) { shown[p.Done] = true }
	carryOut(t, o)
	if !shown[1] || !shown[2] || !shown[3] {
		t.Errorf("the progress counted %v finished runs, want 1, 2 and 3", shown)
	}
}

func TestMergingKeepsAFailureFromAnEarlierUseOfADirectory(t *testing.T) {
	first, second := options(t, tiny, 1), options(t, tiny, 1)
	second.From = 2
	carryOut(t, first)
	carryOut(t, second)
	f, err := newFleet(first)
	if err != nil {
		t.Fatal(err)
	}
	lost := result.Record{Scenario: "tiny", Seed: 2, Outcome: reports.Failed, Violations: []result.Violation{{Property: "no-data-loss", Code: "acked-message-lost"}}}
	if err := errors.Join(f.save(lost), f.results.close()); err != nil {
		t.Fatal(err)
	}
	parts, err := ReadParts([]string{second.Dir, first.Dir})
	if err != nil {
		t.Fatal(err)
	}
	merged := stored.LedgerOf(parts.records)
	if got := merged.Result(stored.RunOf(lost)).Outcome; got != reports.Failed {
		t.Errorf("the merged result of the seed is %s", got)
	}
}
