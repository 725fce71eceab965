package scenarios

import (
	"slices"
	"strings"
	"testing"
)

const filesScenario = "{name: s, target: {kind: redis}, faults: files}"

func filesPlan(t *testing.T, settings ...string) Plan {
	t.Helper()
	s, err := Parse("s.yaml", []byte(filesScenario), settings)
	if err != nil {
		t.Fatal(err)
	}
	p, err := Expand(s, 1)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestFileTrialSurvivesItsPlanFile(t *testing.T) {
	const name = "kill rename dir/*.aof compact-1 2"
	p, err := ParsePlan(filesPlan(t, "files.only="+name).Canonical())
	if err != nil {
		t.Fatal(err)
	}
	if p.Files.Only != name {
		t.Errorf("the trial is %q", p.Files.Only)
	}
}

func TestSweepLosesUnsyncedDataOnlyIfTheBrokerPromisesToSync(t *testing.T) {
	for policy, want := range map[string]bool{"always": false, "everysec": true} {
		p := filesPlan(t, "target.settings.appendfsync="+policy)
		if skipped := slices.Contains(p.Files.Skip, "fsync-error"); skipped != want {
			t.Errorf("with %s, the skipped trials are %q", policy, p.Files.Skip)
		}
		if cuts := p.SweepsPowerLosses(); cuts == want {
			t.Errorf("with %s, the sweep cuts the power: %v", policy, cuts)
		}
		if named := len(p.Omissions) > 0; named != want {
			t.Errorf("with %s, the omissions are %v", policy, p.Omissions)
		}
	}
}

func TestFilesMistakes(t *testing.T) {
	for settings, want := range map[string]string{
		"target.nodes=3":                  "set target.nodes to 1",
		"files.only=kil":                  `"kil" matches none of the faults`,
		"files.skip=kill, kill fsync":     `"fsync" matches none of the operations`,
		"files.only=* write a publish-99": "matches none of the steps",
		"faults=[];files.only=kill":       "applies only with faults: files",
		"worlds=[docker]":                 "use --world process",
	} {
		_, err := Parse("s.yaml", []byte(filesScenario), strings.Split(settings, ";"))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", settings, err, want)
		}
	}
}
