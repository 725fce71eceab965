package stored

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"pestle/reports"
)

type lineage struct {
	Settings []string
	Shrunk   bool
}

// The test runs mimic an older release that did not record settings. Their commands refer
// to a folder named "runs" that has since been renamed.
func TestLineageOfRunsThatDidNotRecordIt(t *testing.T) {
	folder := t.TempDir()
	settings := []string{"target.durability=memory", "about=it's red"}
	runs := []struct {
		dir, command, plan, shrunkFrom string
		want                           lineage
	}{
		{"plain", "pestle run 'a --set b.yaml' --seed 1", "p0", "", lineage{Settings: []string{}}},
		{"a", `pestle run small.yaml --seed 1 --set target.durability=memory --set 'about=it'\''s red'`, "p1", "", lineage{Settings: settings}},
		{"replay", "pestle replay runs/a", "p1", "", lineage{Settings: settings}},
		{"a/smallest", "pestle replay runs/a/smallest", "p2", "runs/a", lineage{settings, true}},
		{"a/smallest/others/1", "pestle replay runs/a/smallest/others/1", "p3", "", lineage{settings, true}},
		{"seen", "pestle replay runs/a/smallest", "p2", "", lineage{settings, true}},
		{"orphan", "pestle replay runs/gone", "p1", "", lineage{}},
		{"overwritten", "pestle replay runs/plain", "p1", "", lineage{}},
		{"loop-1", "pestle replay runs/loop-2", "p1", "", lineage{}},
		{"loop-2", "pestle replay runs/loop-1", "p1", "", lineage{}},
	}
	for _, r := range runs {
		dir := filepath.Join(folder, r.dir)
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		if err := reports.WriteVerdict(dir, reports.VerdictFile{Schema: reports.VerdictSchema, Scenario: "small", Command: r.command, PlanHash: r.plan}); err != nil {
			t.Fatal(err)
		}
		if r.shrunkFrom != "" {
			if err := os.WriteFile(filepath.Join(dir, "shrink.json"), []byte(`{"run":"`+r.shrunkFrom+`"}`), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, r := range runs {
		dir := filepath.Join(folder, r.dir)
		v, err := ReadVerdict(dir)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(r.want, lineage{v.Settings, v.Shrunk}); diff != "" {
			t.Errorf("%s:\n%s", r.dir, diff)
		}
	}
}
