package campaign

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/internal/testsize"
	"pestle/reports"
	"pestle/scenarios"
)

// passedRun returns the directory of a simulated run that passed, and its verdict.
func passedRun(t *testing.T) (string, reports.VerdictFile) {
	t.Helper()
	scenario, err := scenarios.Load("first-light", nil)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := scenarios.Expand(scenario, 1)
	if err != nil {
		t.Fatal(err)
	}
	result, err := Run(t.Context(), plan, Options{World: WorldSim, Dir: filepath.Join(t.TempDir(), "run")})
	if err != nil || result.Outcome != reports.Passed {
		t.Fatalf("the run is %s: %v", result.Outcome, err)
	}
	return result.Dir, result.File
}

func TestAStoredFailureNeverBecomesAPass(t *testing.T) {
	testsize.Large(t)
	dir, verdict := passedRun(t)
	if again, err := Check(dir); err != nil || again.Outcome != reports.Passed {
		t.Fatalf("the check of a stored pass is %s: %v", again.Outcome, err)
	}
	verdict.Status, verdict.Reason = reports.Failed, "one-owner: 1 violation"
	if err := reports.WriteVerdict(dir, verdict); err != nil {
		t.Fatal(err)
	}
	again, err := Check(dir)
	if err != nil || again.Outcome != reports.Inconclusive || !strings.Contains(again.File.Reason, "the stored verdict is fail (one-owner: 1 violation)") {
		t.Errorf("the check is %s (%s): %v", again.Outcome, again.File.Reason, err)
	}
	if saved, err := OpenSaved(dir); err != nil || saved.Outcome != reports.Failed {
		t.Errorf("the saved run is shown as %s: %v", saved.Outcome, err)
	}
}

// Release 0.3.0 wrote such notes. Without this one, the history passes.
func TestNotesThatCannotBeJudgedRuleOutAPass(t *testing.T) {
	clean, err := os.ReadFile("../checker/testdata/clean.ndjson")
	if err != nil {
		t.Fatal(err)
	}
	const note = `{"seq":1,"t":0,"src":"side","ev":"note","id":"m1","topic":"side","what":"side-acked"}` + "\n"
	path := filepath.Join(t.TempDir(), "history.ndjson")
	if err := os.WriteFile(path, append([]byte(note), clean...), 0o600); err != nil {
		t.Fatal(err)
	}
	result, err := Check(path)
	if err != nil || result.Outcome != reports.Inconclusive || !strings.Contains(result.File.Reason, "cannot check") {
		t.Errorf("the check is %s (%s): %v", result.Outcome, result.File.Reason, err)
	}
}
