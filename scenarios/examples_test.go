package scenarios

import (
	"path/filepath"
	"reflect"
	"strings"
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

func TestControlIsAnAliasOfBaseline(t *testing.T) {
	const setting = "target.durability=fsync"
	for _, key := range []string{"baseline", "control"} {
		s, err := Parse("a.yaml", []byte("name: a\n"+key+": "+setting+"\n"), nil)
		if err != nil {
			t.Fatal(err)
		}
		if s.Baseline != setting {
			t.Errorf("with the key %s, Baseline is %q", key, s.Baseline)
		}
		if s.Control != setting {
			t.Errorf("with the key %s, Control is %q", key, s.Control)
		}
	}
	_, err := Parse("a.yaml", []byte("name: a\nbaseline: a=1\ncontrol: a=2\n"), nil)
	if err == nil || !strings.Contains(err.Error(), "earlier name of the key baseline") {
		t.Errorf("with both keys, the error is %v", err)
	}
}
