package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/internal/cli"
	"pestle/scenarios"
)

const planScenario = `name: small
workload:
  channels: [{name: all}]
phases: {chaos: 40s, quiet: {every: 15s, for: 5s}}
faults:
  - {name: freeze, kind: pause, target: broker, for: 1s}
  - {kind: kill, target: producer, for: 100ms, after: {fault: freeze, delay: 50ms}}
  - {kind: stop, target: consumer, for: 1s, after: {acks: 10}}
`

// plan runs pestle plan and returns what it printed and its exit code.
func plan(t *testing.T, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	var out, errs bytes.Buffer
	root := rootCommand()
	root.SetOut(&out)
	root.SetErr(&errs)
	code = cli.Execute(t.Context(), root, append([]string{"plan"}, args...))
	return out.String(), errs.String(), code
}

func planFile(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "small.yaml")
	if err := os.WriteFile(path, []byte(planScenario), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestPlanPrintsTheTimetable(t *testing.T) {
	out, errs, code := plan(t, planFile(t), "--seed", "1")
	if code != exitPass || errs != "" {
		t.Fatalf("exit code %d, error %s", code, errs)
	}
	for _, want := range []string{
		"small, seed 1, plan ",
		"target    pestle fsync\n",
		"pause  broker-1",
		"50ms after fault 1 took effect\n",
		"after 10 acks\n",
		"   15.000s  quiet until 20.000s\n",
		"   40.000s  chaos ends\n",
		"\nsha-256 ",
	} {
		if !strings.Contains(out, want) {
			t.Errorf("%q is missing in\n%s", want, out)
		}
	}
}

func TestPlanListsTheFaultsOfEpisodesOnlyIfAsked(t *testing.T) {
	const headline, step = "episode 1: ", "until struck"
	brief, _, _ := plan(t, "hazards")
	verbose, _, _ := plan(t, "hazards", "--verbose")
	if !strings.Contains(brief, headline) {
		t.Errorf("the default output names no episode:\n%s", brief)
	}
	if strings.Contains(brief, step) {
		t.Errorf("the default output has the faults of the episodes:\n%s", brief)
	}
	if !strings.Contains(verbose, step) {
		t.Errorf("--verbose lacks the faults of the episodes:\n%s", verbose)
	}
}

// TestPlanAsJSON checks that standard output contains only the plan file, and that the hash
// printed on standard error is its SHA-256.
func TestPlanAsJSON(t *testing.T) {
	out, errs, code := plan(t, planFile(t), "--seed", "1", "--json", "--set", "workload.topic=bills")
	if code != exitPass {
		t.Fatalf("exit code %d, error %s", code, errs)
	}
	p, err := scenarios.ParsePlan([]byte(out))
	if err != nil {
		t.Fatal(err)
	}
	if p.Workload.Topic != "bills" || p.Seed != 1 {
		t.Errorf("topic %s, seed %d", p.Workload.Topic, p.Seed)
	}
	sum := sha256.Sum256([]byte(out))
	if want := "sha-256 " + hex.EncodeToString(sum[:]) + "\n"; !strings.HasSuffix(errs, want) {
		t.Errorf("standard error does not end in %s%s", want, errs)
	}
}

func TestPlanTellsMistakes(t *testing.T) {
	file := planFile(t)
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{file, "--set", "target.durability=memroy"}, `pestle: --set target.durability=memroy: target.durability is "memroy"; did you mean "memory"? allowed: fsync, memory` + "\n"},
		{[]string{file, "--set", "faults.0.for=16s"}, "pestle: " + file + `:4:37: phases.quiet.every is 15s, but faults.0 (pause broker-1) needs 17s between quiet windows, including 1s of settling time; make phases.quiet.every and phases.chaos longer, shorten the fault, or set when: last on the fault` + "\n"},
		{[]string{"nowhere"}, "pestle: read scenario nowhere: no such file (pestle scenarios lists the built-in ones)"},
	} {
		_, errs, code := plan(t, c.args...)
		if code != exitUsage || !strings.HasPrefix(errs, c.want) {
			t.Errorf("%v: exit code %d\n got %swant %s", c.args, code, errs, c.want)
		}
	}
}
