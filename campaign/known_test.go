package campaign

import (
	"os"
	"path/filepath"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/internal/rundir"
	"pestle/reports"
	"pestle/scenarios"
)

func TestAKnownBugMustExplainTheUnlistedViolationsToo(t *testing.T) {
	dir := t.TempDir()
	for path, text := range map[string]string{
		rundir.Log(dir, "broker-1"): "Bad file format\n",
		rundir.History(dir, scenarios.Harness): `{"seq":1,"t":10,"src":"harness","ev":"phase","what":"chaos"}
{"seq":2,"t":100,"src":"harness","ev":"fault","what":"power-loss","target":"broker-1","edge":"effective","ref":1}
{"seq":3,"t":110,"src":"harness","ev":"fault","what":"power-loss","target":"broker-1","edge":"ended","ref":1}
`} {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	plan := scenarios.Plan{Target: scenarios.Target{Kind: "redis"}, Faults: []faults.Fault{{Ref: 1, Kind: faults.PowerLoss}}}
	run := reports.Run{FaultLog: []faults.Entry{{Ref: 1, Kind: faults.PowerLoss, Target: "broker-1", Asked: 90, Effective: 90, Ended: 100}}}
	after, before := checker.Violation{T: 200, Code: "broker-exited"}, checker.Violation{T: 20, Code: "broker-exited"}
	for name, c := range map[string]struct {
		unlisted []checker.Violation
		want     int
	}{
		"explained":          {[]checker.Violation{after}, 1},
		"before the trigger": {[]checker.Violation{before}, 0},
		"not kept":           {nil, 0},
	} {
		verdict := checker.Verdict{Status: checker.Fail, Properties: []checker.Property{
			{Slug: checker.ComesBack, Total: 2, Violations: []checker.Violation{after}, Unlisted: c.unlisted},
		}}
		if got := matchKnownBugs(dir, run, plan, verdict); len(got) != c.want {
			t.Errorf("%s: %v, want %d matches", name, got, c.want)
		}
	}
}
