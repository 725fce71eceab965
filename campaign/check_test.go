package campaign

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/history"
	"pestle/internal/gap"
	"pestle/internal/rundir"
	"pestle/reports"
	"pestle/scenarios"
)

// A history file can be checked without a plan. Each of the checker's test histories
// violates only the property it is named after.
func TestCheckOfAHistoryWithoutAPlan(t *testing.T) {
	clean, err := Check("../checker/testdata/clean.ndjson")
	if err != nil {
		t.Fatal(err)
	}
	judged := slices.DeleteFunc(clean.Verdict.Properties, func(p checker.Property) bool {
		if p.Slug == checker.PositionConsistency {
			return true // this property has its own test history: histories/two-messages-at-one-position.ndjson
		}
		return p.Status == checker.NotApplicable && p.Slug != checker.Administration // the clean history never pauses a topic or channel
	})
	saved, err := filepath.Glob("../checker/testdata/*.ndjson")
	saved = slices.DeleteFunc(saved, func(path string) bool { return failsOnlyItsSideProperty(t, path) })
	if err != nil || len(saved) != 1+len(judged) {
		t.Fatalf("saved histories %v (%v), want a clean one and one for each property of a queue", saved, err)
	}
	for _, path := range saved {
		name := strings.TrimSuffix(filepath.Base(path), ".ndjson")
		result, err := Check(path)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		for _, p := range result.Verdict.Properties {
			want := checker.Pass
			switch p.Slug {
			case checker.AckFinality: // needs the consumers' RDY counts, which only a plan provides
				continue
			case name:
				want = checker.Fail
			}
			if p.Status != want && p.Status != checker.NotApplicable {
				t.Errorf("%s: %s is %s, want %s: %s", name, p.Slug, p.Status, want, p.Reason)
			}
		}
		want := reports.Failed
		if name == "clean" || name == checker.AckFinality {
			want = reports.Passed
		}
		if result.Outcome != want {
			t.Errorf("%s: outcome %s, want %s", name, result.Outcome, want)
		}
	}
}

// TestHandMadeHistories checks tricky histories. NAME.ndjson is the history, NAME.want the
// expected result (a property and its status, or the status of the run), and NAME.why the
// explanation.
func TestHandMadeHistories(t *testing.T) {
	paths, err := filepath.Glob("../checker/testdata/histories/*.ndjson")
	if err != nil || len(paths) < 30 {
		t.Fatalf("%d histories (%v)", len(paths), err)
	}
	for _, path := range paths {
		name := strings.TrimSuffix(path, ".ndjson")
		want, err := os.ReadFile(name + ".want")
		if err != nil {
			t.Fatal(err)
		}
		why, err := os.ReadFile(name + ".why")
		if err != nil {
			t.Fatal(err)
		}
		result, err := Check(path)
		if err != nil {
			t.Fatal(err)
		}
		slug, status, _ := strings.Cut(strings.TrimSpace(string(want)), "=")
		got, reason := string(result.Outcome), result.File.Reason
		for _, p := range result.Verdict.Properties {
			if p.Slug == slug {
				got, reason = string(p.Status), p.Reason
			}
		}
		if got != status {
			t.Errorf("%s: %s is %s (%s), want %s: %s", filepath.Base(name), slug, got, reason, status, why)
		}
	}
}

// An empty history provides no evidence, so it must not pass.
func TestCheckOfAnEmptyHistoryIsInconclusive(t *testing.T) {
	path := filepath.Join(t.TempDir(), "empty.ndjson")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	result, err := Check(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range result.Verdict.Properties {
		if p.Status != checker.Inconclusive {
			t.Errorf("%s is %s, want inconclusive", p.Slug, p.Status)
		}
	}
	if result.Outcome != reports.Inconclusive {
		t.Errorf("outcome %s, want inconclusive", result.Outcome)
	}
}

// Outcomes rank from most to least severe: failed, harness error, inconclusive, passed.
func TestWorse(t *testing.T) {
	order := []reports.Outcome{reports.Passed, reports.Inconclusive, reports.HarnessError, reports.Failed}
	for i, a := range order {
		for j, b := range order {
			if got, want := Worse(a, b), order[max(i, j)]; got != want {
				t.Errorf("Worse(%s, %s) = %s, want %s", a, b, got, want)
			}
		}
	}
}

// savedRun creates a run directory for a scenario, with a history file for every process,
// and returns its plan.
func savedRun(t *testing.T, dir, name string) scenarios.Plan {
	t.Helper()
	scenario, err := scenarios.Load("../scenarios/"+name+".yaml", nil)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := scenarios.Expand(scenario, 1)
	if err != nil {
		t.Fatal(err)
	}
	if err := scenarios.WritePlan(rundir.Plan(dir), plan); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(filepath.Join(dir, "history"), 0o755); err != nil {
		t.Fatal(err)
	}
	for i, name := range scenarios.Streams(plan) {
		saveStream(t, dir, history.Event{Seq: 1, T: int64(i + 1), Src: name, Ev: history.Note, What: history.NoteTick})
	}
	return plan
}

// saveStream writes the history of one process.
func saveStream(t *testing.T, dir string, events ...history.Event) {
	t.Helper()
	var lines []byte
	for _, e := range events {
		lines = history.AppendLine(lines, e)
	}
	if err := os.WriteFile(filepath.Join(dir, "history", events[0].Src+".ndjson"), lines, 0o600); err != nil {
		t.Fatal(err)
	}
}

// Check recomputes failover times from the saved history.
func TestCheckMeasuresFailovers(t *testing.T) {
	const ms = 1_000_000
	dir := t.TempDir()
	plan := savedRun(t, dir, "leader-kill")
	saveStream(t, dir, history.Event{Seq: 1, T: 1000 * ms, Src: "harness", Ev: history.Fault, What: "kill", Target: "broker-2", Edge: history.EdgeEffective, Ref: 1})
	saveStream(t, dir,
		history.Event{Seq: 1, T: 1100 * ms, Src: "producer-1", Ev: history.Attempt, ID: "producer-1-1", Try: 1, Topic: plan.Workload.Topic, Size: 1, Sum: "00"},
		history.Event{Seq: 2, T: 1650 * ms, Src: "producer-1", Ev: history.Ack, ID: "producer-1-1", Try: 1, Topic: plan.Workload.Topic})
	result, err := Check(dir)
	if err != nil {
		t.Fatal(err)
	}
	want := []reports.Failover{{Fault: 1, Process: "broker-2", FirstAck: 650 * ms}}
	if !slices.Equal(result.Run.Failovers, want) || !slices.Equal(result.File.Failovers, want) {
		t.Errorf("failovers %v, in the file %v; want %v", result.Run.Failovers, result.File.Failovers, want)
	}
	var summary strings.Builder
	if err := reports.Summary(&summary, dir, result.Run, result.Verdict, false); err != nil {
		t.Fatal(err)
	}
	if want := "first ack after 1 leader kill · p50 650 ms"; !strings.Contains(summary.String(), want) {
		t.Errorf("the summary does not say %q:\n%s", want, summary.String())
	}
}

// A run directory with missing files must not be checked: without a producer's history, all
// its consumed messages would look like phantoms.
func TestCheckOfAnIncompleteRun(t *testing.T) {
	const gone = "history/producer-1.ndjson"
	for _, c := range []struct {
		name    string
		verdict reports.VerdictFile // content of verdict.json; the zero value means none, as after a kill
		remove  string
		want    string // expected text in the error or the reason
		fails   bool
	}{
		{"of a finished run a process's history is gone", reports.VerdictFile{Schema: 1, World: "process", Status: reports.Passed, Origin: 1}, gone, "the history file of one of its processes is missing", true},
		{"of an interrupted run one is gone", reports.VerdictFile{Schema: 1, World: "process", Status: reports.Inconclusive, Origin: 1, Partial: true}, gone, "no message was consumed", false},
		{"of a killed run one is gone", reports.VerdictFile{}, gone, "no message was consumed", false},
		{"its plan is another", reports.VerdictFile{Schema: 1, World: "process", Status: reports.Passed, Origin: 1, PlanHash: "00ff"}, "", "the run used the plan 00ff", true},
		{"the target was not installed", reports.VerdictFile{Schema: 1, World: "process", Status: reports.Inconclusive, Reason: "no nsqd on PATH"}, "history", "no nsqd on PATH", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			plan := savedRun(t, dir, "first-light")
			if c.verdict.Schema != 0 {
				if c.verdict.PlanHash == "" {
					c.verdict.PlanHash = plan.Hash()
				}
				if err := reports.WriteVerdict(dir, c.verdict); err != nil {
					t.Fatal(err)
				}
			}
			if c.remove != "" {
				if err := os.RemoveAll(filepath.Join(dir, c.remove)); err != nil {
					t.Fatal(err)
				}
			}
			result, err := Check(dir)
			said := result.File.Reason
			if err != nil {
				said = err.Error()
			}
			if (err != nil) != c.fails || !strings.Contains(said, c.want) {
				t.Errorf("error %v, reason %q; want %q", err, result.File.Reason, c.want)
			}
			if err == nil && (result.Outcome != reports.Inconclusive || result.Run.World != "process") {
				t.Errorf("outcome %s in world %q, want inconclusive in process", result.Outcome, result.Run.World)
			}
		})
	}
}

// A simulated run's clock starts at 0, which must not be mistaken for a run that never
// started.
func TestCheckReadsAnInconclusiveSimulatedRun(t *testing.T) {
	dir := t.TempDir()
	plan := savedRun(t, dir, "first-light")
	saveStream(t, dir, history.Event{Seq: 1, Src: "producer-1", Ev: history.Attempt, ID: "producer-1-1", Try: 1, Topic: plan.Workload.Topic, Size: 1, Sum: "00"})
	if err := reports.WriteVerdict(dir, reports.VerdictFile{
		Schema: 1, World: WorldSim, Status: reports.Inconclusive, Reason: "as it was", PlanHash: plan.Hash(),
	}); err != nil {
		t.Fatal(err)
	}
	result, err := Check(dir)
	if err != nil {
		t.Fatal(err)
	}
	if result.File.Totals.Attempts != 1 || result.File.Reason == "as it was" {
		t.Errorf("%d attempts were read, and the reason is %q", result.File.Totals.Attempts, result.File.Reason)
	}
}

// Rechecking a saved run must keep its list of skipped faults. Without that list, an
// inconclusive run would turn into a pass.
func TestCheckKeepsTheSkippedFaults(t *testing.T) {
	dir := t.TempDir()
	plan := savedRun(t, dir, "first-light")
	left := []string{"no clog was carried out: the kernel has no tbf"}
	if err := reports.WriteVerdict(dir, reports.VerdictFile{
		Schema: 1, World: "docker", Status: reports.Inconclusive, Origin: 1, PlanHash: plan.Hash(), LeftOut: left,
	}); err != nil {
		t.Fatal(err)
	}
	result, err := Check(dir)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(gap.Reasons(result.Run.Skipped), left) || !slices.Equal(result.File.LeftOut, left) || !strings.HasPrefix(result.File.Reason, left[0]) {
		t.Errorf("left out %q, in the file %q, reason %q; want %q", gap.Reasons(result.Run.Skipped), result.File.LeftOut, result.File.Reason, left)
	}
	if result.Run.Failovers != nil {
		t.Errorf("failovers %v are measured in containers", result.Run.Failovers)
	}
}

// failsOnlyItsSideProperty reports whether a saved history is named after a property of
// side topics or discovery. If so, it checks that exactly that property fails. Such a history has no
// ordinary workload, so the other properties are inconclusive.
func failsOnlyItsSideProperty(t *testing.T, path string) bool {
	t.Helper()
	name := strings.TrimSuffix(filepath.Base(path), ".ndjson")
	if !slices.Contains([]string{
		checker.Conservation, checker.RetrySpacing, checker.OrderByKey, checker.OneOwner,
		checker.MulticastCompleteness, checker.ReplayCompleteness, checker.StaysGone, checker.Join, checker.DirectoryTruth,
		checker.AdminCalls, checker.LastValue, checker.EachTopic, checker.ConfirmedFinish,
		checker.NoLostEffects, checker.NoRepeatedEffects, checker.NoPhantomEffects, checker.EffectOrder, checker.ApplicationProgress,
		checker.ApplicationInvariant, checker.TransactionIsolation,
	}, name) {
		return false
	}
	result, err := Check(path)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	for _, p := range result.Verdict.Properties {
		if (p.Status == checker.Fail) != (p.Slug == name) {
			t.Errorf("%s: %s is %s: %s", name, p.Slug, p.Status, p.Reason)
		}
	}
	return true
}
