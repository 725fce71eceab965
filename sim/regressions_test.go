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
			if err := r.Check(t.Context(), shrink.Simulate); err != nil {
				t.Errorf("%s: %v\n%s", path, err, r.Plan.Timetable())
			}
		})
	}
}
