package scenarios

import (
	"path/filepath"
	"reflect"
	"testing"
)

// The results pages name these files as the command and the baseline of a finding.
func TestStaticFindingsHaveABaselineThatChangesThePlan(t *testing.T) {
	files, err := filepath.Glob("../docs/examples/findings/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("no scenarios were found: %v", err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			expand := func(settings ...string) (Scenario, Plan) {
				s, err := Load(file, settings)
				if err != nil {
					t.Fatal(err)
				}
				p, err := Expand(s, 1)
				if err != nil {
					t.Fatal(err)
				}
				return s, p
			}
			s, plan := expand()
			if s.Baseline == "" {
				t.Fatal("the scenario has no baseline")
			}
			if _, baseline := expand(s.Baseline); reflect.DeepEqual(plan, baseline) {
				t.Errorf("the baseline %q changes nothing", s.Baseline)
			}
		})
	}
}
