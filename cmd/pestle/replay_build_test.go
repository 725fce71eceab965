package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pestle/campaign/stored"
	"pestle/internal/cli"
	"pestle/reports"
)

// shortScenario is a scenario whose simulation takes a few milliseconds.
const shortScenario = `name: short
about: Two of its seven faults take effect.
worlds: [sim]
workload:
  producers: {count: 1, rate: 20/s}
phases:
  warm_up: {acks: 10, within: 10s}
  chaos: 12s
  quiet: {every: 6s, for: 3s}
  recovery: 2s
  drain: 10s
faults:
  - {name: away, kind: kill, target: consumer-ordered, for: 600ms}
  - {kind: kill, target: broker, for: 200ms, after: {fault: away, delay: 300ms}}
  - {kind: kill, target: broker, times: 5, for: 200ms, after: {point: snapshot-sent}}
`

// runShort runs shortScenario into the directory "run" of a new working directory.
func runShort(t *testing.T) (output string) {
	t.Helper()
	t.Chdir(t.TempDir())
	if err := os.WriteFile("short.yaml", []byte(shortScenario), 0o644); err != nil {
		t.Fatal(err)
	}
	return outputOf(t, exitPass, "run", "short.yaml", "--out", "run")
}

// outputOf runs a command in this process, checks its exit code and returns its output.
func outputOf(t *testing.T, want int, args ...string) string {
	t.Helper()
	var out strings.Builder
	root := rootCommand()
	root.SetOut(&out)
	root.SetErr(&out)
	if code := cli.Execute(t.Context(), root, args); code != want {
		t.Fatalf("pestle %s: exit code %d, want %d\n%s", strings.Join(args, " "), code, want, &out)
	}
	return out.String()
}

func TestReplayComparesTracesOnlyWithinOneBuild(t *testing.T) {
	runShort(t)
	recorded, err := stored.ReadVerdict("run")
	if err != nil {
		t.Fatal(err)
	}
	const otherTrace, note = "0123456789abcdef", "another build of Pestle"
	same := recorded.Environment.Build
	for _, c := range []struct {
		name, build, trace string
		code               int
		says               string
	}{
		{"same", same, recorded.TraceHash, exitPass, ""},
		{"diverged", same, otherTrace, exitHarness, ""},
		{"other", "f00d", otherTrace, exitPass, "differs from the recorded " + otherTrace},
		{"release", "", otherTrace, exitPass, "without a build id"},
		{"alike", "f00d", recorded.TraceHash, exitPass, "trace hash is the same"},
	} {
		changed := recorded
		changed.Environment.Build, changed.TraceHash = c.build, c.trace
		if err := reports.WriteVerdict("run", changed); err != nil {
			t.Fatal(err)
		}
		out := outputOf(t, c.code, "replay", "run", "--out", filepath.Join("again", c.name))
		if strings.Contains(out, note) != (c.says != "") || !strings.Contains(out, c.says) {
			t.Errorf("%s: want a note with %q, got\n%s", c.name, c.says, out)
		}
	}
}
