package sim_test

import (
	"path/filepath"
	"strings"
	"testing"

	"pestle/campaign/shrink"
	"pestle/internal/testsize"
)

// Every saved failure (pestle shrink RUN --save NAME) still fails in the same way, unless
// its file marks it as fixed. Then it must not fail.
func TestRegressions(t *testing.T) {
	testsize.Slow(t)
	paths, err := filepath.Glob("testdata/regressions/*.json")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no regressions, error %v", err)
	}
	for _, path := range paths {
		r, err := shrink.ReadRegression(path)
		if err != nil {
			t.Error(err)
			continue
		}
		t.Run(strings.TrimSuffix(filepath.Base(path), ".json"), func(t *testing.T) {
			if r.Fixed && testsize.Pick(true, false) {
				checkSavedSchedule(t, r)
				return
			}
			if err := r.Check(t.Context(), shrink.Simulate); err != nil {
				t.Errorf("%s: %v\n%s", path, err, r.Plan.Timetable())
			}
		})
	}
}

// checkSavedSchedule runs a fixed regression only with the scheduler seed with which it once failed.
func checkSavedSchedule(t *testing.T, r shrink.Regression) {
	trial, err := shrink.Simulate(t.Context(), r.Plan, r.Noise)
	if err != nil {
		t.Fatal(err)
	}
	for _, symptom := range shrink.Symptoms(trial.Verdict) {
		t.Errorf("it is marked as fixed but still fails: %s", symptom.Violation.Detail)
	}
}
