package campaign

import (
	"os"
	"path/filepath"
	"testing"

	"pestle/reports"
	"pestle/reports/subject"
	"pestle/scenarios"
	"pestle/systems"
)

func TestARunRepeatsOnTheReleaseThatItTested(t *testing.T) {
	cache := t.TempDir()
	t.Setenv("XDG_CACHE_HOME", cache)
	if err := os.MkdirAll(filepath.Join(cache, "pestle", "systems", "redis", "8.8.0"), 0o755); err != nil {
		t.Fatal(err)
	}
	if len(systems.Versions("redis")) == 0 {
		t.Skip("this system keeps its cache elsewhere")
	}
	plan := scenarios.Plan{Target: scenarios.Target{Kind: "redis"}}
	for recorded, want := range map[string]string{"8.6.2": "8.6.2", "8.8.0": "", "": "", "unknown": ""} {
		if got := OnRecordedRelease(plan, reports.VerdictFile{Subject: &subject.Subject{Version: recorded}}).Target.Version; got != want {
			t.Errorf("a run on %q is replayed with the version %q, want %q", recorded, got, want)
		}
	}
	if got := commandOnRelease("pestle run a.yaml", plan.Target); got != "pestle run a.yaml --set target.version=8.8.0" {
		t.Errorf("the command is %q", got)
	}
}
