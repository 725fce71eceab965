package sim_test

import (
	"path/filepath"
	"strings"
	"testing"

	"pestle/campaign/shrink"
	"pestle/internal/testsize"
)

// Every saved failure (pestle shrink RUN --save NAME) still fails in the same way, unless its file
// marks it as fixed. Then it must pass with the schedule with which it once failed.
func TestRegressions(t *testing.T) {
	testsize.Large(t)
	forEachRegression(t, func(t *testing.T, r shrink.Regression) {
		if r.Fixed {
			checkSavedSchedule(t, r)
		} else {
			checkManySchedules(t, r)
		}
	})
}

// A change of the code alters the schedule that a seed gives, so a bug may return with another seed.
func TestRegressionsWithOtherSchedules(t *testing.T) {
	testsize.Full(t)
	forEachRegression(t, checkManySchedules)
}

func forEachRegression(t *testing.T, check func(*testing.T, shrink.Regression)) {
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
		t.Run(strings.TrimSuffix(filepath.Base(path), ".json"), func(t *testing.T) { check(t, r) })
	}
}

func checkManySchedules(t *testing.T, r shrink.Regression) {
	if err := r.Check(t.Context(), shrink.Simulate); err != nil {
		t.Errorf("%v\n%s", err, r.Plan.Timetable())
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
