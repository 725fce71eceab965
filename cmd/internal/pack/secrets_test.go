package pack

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pestle/internal/textfile/texttest"
	"pestle/run/vm"
	"pestle/scenarios"
)

const service = `name: shop
target: {kind: pestle}
application:
  command: [python3, app.py, "{addresses}", zq2-positional]
  env: {DB_PASSWORD: zq1-scenario}
  effects: {command: [cat, "{data}/ids"]}
workload: {topic: orders}
faults: []
`

// packerOfService returns a packer for an empty run of the scenario above.
func packerOfService(t *testing.T) *packer {
	t.Helper()
	dir := t.TempDir()
	s, err := scenarios.Parse(filepath.Join(dir, scenarioName), []byte(service), nil)
	if err != nil {
		t.Fatal(err)
	}
	p := &packer{files: map[string][]byte{}}
	p.finding.Dir, p.finding.Run.World, p.finding.Run.Seed = dir, scenarios.WorldProcess, 1
	if p.finding.Plan, err = scenarios.Expand(s.In(scenarios.WorldProcess), 1); err != nil {
		t.Fatal(err)
	}
	p.finding.original = p.finding.Saved
	return p
}

func (p *packer) writeToRun(t *testing.T, name, content string) string {
	t.Helper()
	file := filepath.Join(p.finding.Dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(content), 0o600)); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestFilesAreRedactedInEveryEncoding(t *testing.T) {
	for form, content := range texttest.Forms(service) {
		p := packerOfService(t)
		o := Options{Scenario: p.writeToRun(t, scenarioName, content)}
		p.writeToRun(t, "broker.conf", texttest.Forms("password = zq3-config\n")[form])
		if err := errors.Join(p.addRunFiles(o), p.addScenario(o)); err != nil {
			t.Fatalf("%s: %v", form, err)
		}
		for name, want := range map[string]string{scenarioName: "{DB_PASSWORD: REDACTED}", "config/broker.conf": "password = REDACTED"} {
			if got := string(p.files[name]); !strings.Contains(got, want) {
				t.Errorf("%s: %s is %q", form, name, got)
			}
		}
	}
}

func TestWhatTheLogsOfAnOldRunMarkIsHiddenEverywhere(t *testing.T) {
	for version, isOld := range map[string]bool{"0.9.0-dev": true, "": true, "0.10.0-dev": false, "1.0.0": false} {
		p := packerOfService(t)
		p.finding.Run.Environment.Pestle = version
		p.writeToRun(t, "plan.json", string(p.finding.Plan.Canonical()))
		p.writeToRun(t, "logs/application-1.log", "PAY_TOKEN=zq4-inherited password=zq2-positional\n")
		p.writeToRun(t, "history/harness.ndjson", `{"text":"paid with zq4-inherited"}`+"\n")
		if err := errors.Join(p.learnSecrets(Options{}), p.addPlan(Options{}), p.addHistory(Options{})); err != nil {
			t.Fatal(err)
		}
		if warned := slices.Contains(p.Warnings, unknownSecrets); warned != isOld {
			t.Errorf("version %q has the warnings %q", version, p.Warnings)
		}
		for _, name := range []string{"plan.json", "history/harness.ndjson"} {
			if got := string(p.files[name]); got == "" || isOld && strings.Contains(got, "zq") {
				t.Errorf("version %q: %s is %q", version, name, got)
			}
		}
	}
}

func TestTheSecretsOfTheProjectAreHiddenEvenIfTheRunDidNotHideThem(t *testing.T) {
	p := packerOfService(t)
	p.writeToRun(t, "config/database.yml", "test:\n  password: zq5-settings\n")
	p.finding.Dir = t.TempDir()
	p.writeToRun(t, "history/harness.ndjson", `{"text":"login with zq5-settings"}`+"\n")
	if err := errors.Join(p.learnSecrets(Options{}), p.addHistory(Options{})); err != nil {
		t.Fatal(err)
	}
	if got := string(p.files["history/harness.ndjson"]); !strings.Contains(got, "login with REDACTED") {
		t.Errorf("the history is %q", got)
	}
}

func TestAFileOfAnImageThatHoldsASecretIsPrivate(t *testing.T) {
	p := packerOfService(t)
	p.contents = []vm.Content{
		{Name: "/shop/config/database.yml", Path: p.writeToRun(t, "config/database.yml", "password: zq5-settings\n")},
		{Name: "/shop/app.py", Path: p.writeToRun(t, "app.py", "print(password)\n")},
	}
	p.finding.Dir = t.TempDir()
	if err := p.learnSecrets(Options{}); err != nil {
		t.Fatal(err)
	}
	if got := p.filesWithSecrets([]string{"/shop/app.py", "/shop/config/database.yml"}); !slices.Equal(got, []string{"/shop/config/database.yml"}) {
		t.Errorf("got %q", got)
	}
}
