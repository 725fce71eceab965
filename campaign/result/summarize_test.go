package result

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"pestle/checker"
	"pestle/faults"
	"pestle/internal/gap"
	"pestle/reports"
	"pestle/reports/subject"
	"pestle/scenarios"
)

// about describes a simulated campaign of the scenario "tiny", with seeds starting at 1.
func about(seeds uint64) About {
	a := About{
		Command: "pestle campaign tiny", Started: "2026-05-04T03:02:01Z", Ended: EndedDone, From: 1, Seeds: seeds,
		Scenarios: []Asked{{Name: "tiny", File: "tiny.yaml", World: "sim"}},
	}
	a.Reproduce = func(scenario int, seed uint64) string { return fmt.Sprint("run tiny ", seed) }
	return a
}

// failing returns one record per string, with seeds starting at 1. Each string lists the
// run's violations, separated by commas; "" is a passing run.
func failing(runs []string) []Record {
	var list []Record
	for i, symptoms := range runs {
		r := Record{Scenario: "tiny", Seed: uint64(i + 1), Outcome: reports.Passed, Judged: true, Events: 1000}
		for _, s := range strings.FieldsFunc(symptoms, func(c rune) bool { return c == ',' }) {
			property, cause, _ := strings.Cut(s, "/")
			r.Outcome = reports.Failed
			r.Violations = append(r.Violations, Violation{Property: property, Cause: cause, At: 5, Detail: "detail of " + s})
			if r.NotPassed == nil {
				r.NotPassed = map[string]checker.Status{}
			}
			r.NotPassed[property] = checker.Fail
		}
		list = append(list, r)
	}
	return list
}

// A campaign's status is its most severe outcome: failed, then harness error, then
// inconclusive.
func TestStatus(t *testing.T) {
	passed, failed := failing([]string{"", "", ""}), failing([]string{"", loss})
	broken := Record{Scenario: "tiny", Seed: 8, Outcome: reports.HarnessError, Error: "no disk"}
	vague := Record{Scenario: "tiny", Seed: 9, Outcome: reports.Inconclusive, Missing: []string{"drain: not proven"}, Judged: true}
	for _, c := range []struct {
		name    string
		records []Record
		ended   Ended
		code    int
		reason  string
	}{
		{"all pass", passed, EndedDone, 0, ""},
		{"the time was up", passed, EndedBudget, 0, ""},
		{"no run", nil, EndedBudget, 3, "no run finished"},
		{"interrupted", passed, EndedInterrupted, 3, "interrupted after 3 of 10 runs"},
		{"inconclusive", append(passed, vague), EndedDone, 3, "no run failed, but 1 of 4 runs had too little evidence to pass, so the campaign is inconclusive; most often: drain: not proven"},
		{"harness over inconclusive", append(passed, vague, broken), EndedDone, 2, "the harness failed in 1 of 5 runs: no disk"},
		{"violation over harness", append(failed, vague, broken), EndedInterrupted, 1, "1 of 4 runs failed: no-data-loss in 1 run"},
	} {
		a := about(10)
		a.Ended = c.ended
		got := Summarize(a, c.records)
		if got.ExitCode != c.code || got.Reason != c.reason || got.ExitCode != got.Status.ExitCode() {
			t.Errorf("%s: exit code %d (%s), reason %q; want %d, %q", c.name, got.ExitCode, got.Status, got.Reason, c.code, c.reason)
		}
	}
}

// Inconclusive runs are grouped by their message, ignoring numbers.
func TestReasons(t *testing.T) {
	var records []Record
	for i, missing := range [][]string{
		{"the warm-up reached only 13 of 50 acks"},
		{"claim gave-up was not reached", "the warm-up reached only 7 of 50 acks"},
		{"producer-1 sent nothing", "producer-2 sent nothing"},
	} {
		records = append(records, Record{Scenario: "tiny", Seed: uint64(i + 1), Outcome: reports.Inconclusive, Missing: missing})
	}
	var got []string
	for _, r := range Summarize(about(10), records).Inconclusive {
		got = append(got, fmt.Sprintf("%d %s | %s | %s", r.Runs, r.Reason, r.Example, r.Command))
	}
	want := []string{
		"2 the warm-up reached only N of N acks | the warm-up reached only 13 of 50 acks | run tiny 1",
		"1 claim gave-up was not reached | claim gave-up was not reached | run tiny 2",
		"1 producer-N sent nothing | producer-1 sent nothing | run tiny 3",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// Records of seeds and scenarios that were not requested are ignored.
func TestOnlyWhatWasAskedFor(t *testing.T) {
	records := failing(repeat(10, loss))
	records[4].Scenario = "removed"
	a := about(4)
	a.From = 3
	if c := Summarize(a, records); c.Runs.Done != 3 || c.Findings[0].First.Seed != 3 {
		t.Errorf("%d runs from seed %d, want the 3 of tiny with the seeds 3 to 6", c.Runs.Done, c.Findings[0].First.Seed)
	}
}

// The per-scenario values that a gate checks are sums or worst cases over the runs.
func TestScenarioTotals(t *testing.T) {
	records := failing([]string{"", "", ""})
	for i, faults := range [][]FaultCount{{{Kind: "kill", Planned: 3, Effective: 2}}, {{Kind: "cut", Planned: 1}, {Kind: "kill", Planned: 1, Effective: 1}}, nil} {
		r := &records[i]
		r.At, r.Acks, r.Latency, r.Faults = int64(100-i), 10, int64(i%2), faults
		r.Recovery = &Slowest{Kind: "kill", Took: int64(i % 2)}
	}
	c := Summarize(about(10), records)
	s := c.Scenarios[0]
	want := []FaultCount{{Kind: "cut", Planned: 1}, {Kind: "kill", Planned: 4, Effective: 3}}
	if diff := cmp.Diff(want, s.Faults); diff != "" || s.Acks != 30 || s.Latency.Seed != 2 || s.Recovery.Seed != 2 {
		t.Errorf("%d acks, slowest %+v and %+v\n%s", s.Acks, s.Latency, s.Recovery, diff)
	}
	if c.Newest != "1970-01-01T00:01:40Z" {
		t.Errorf("the newest run is of %s", c.Newest)
	}
}

func TestTheRunWithTheMostWarningsStandsForAll(t *testing.T) {
	records := failing([]string{"", "", ""})
	records[0].SetWarnings([]string{"It exited."})
	records[2].SetWarnings([]string{"It exited.", "It loops."})
	want := []string{"It exited. (seed 3, one of 2 runs with warnings)", "It loops. (seed 3, one of 2 runs with warnings)"}
	if diff := cmp.Diff(want, Summarize(about(3), records).Scenarios[0].Warnings.Lines()); diff != "" {
		t.Error(diff)
	}
}

func TestProperties(t *testing.T) {
	a := about(10)
	a.Scenarios[0].Required = []string{checker.NoDataLoss}
	records := failing([]string{"", loss, loss, ""})
	records[0].NotPassed = map[string]checker.Status{checker.NoDataLoss: checker.Inconclusive, checker.MessageOrdering: checker.NotApplicable}
	records = append(records, Record{Scenario: "tiny", Seed: 5, Outcome: reports.HarnessError, Error: "lost"})
	s := Summarize(a, records).Scenarios[0]
	if got, want := s.Runs, (Outcomes{Done: 5, Passed: 2, Failed: 2, HarnessError: 1}); got != want {
		t.Errorf("runs %+v, want %+v", got, want)
	}
	for _, p := range s.Properties {
		want := Property{Slug: p.Slug, Class: p.Class, Passed: 4}
		switch p.Slug {
		case checker.NoDataLoss:
			want.Required, want.Passed, want.Failed, want.Inconclusive = true, 1, 2, 1
		case checker.MessageOrdering:
			want.Passed, want.NotApplicable = 3, 1
		}
		if p != want {
			t.Errorf("%+v, want %+v", p, want)
		}
	}
}

// n passing runs bound the failure rate below 3/n. There is no bound if any run failed.
func TestBound(t *testing.T) {
	for _, c := range []struct {
		runs  []string
		bound int64
	}{
		{repeat(2, ""), 0},
		{repeat(3, ""), 1_000_000},
		{repeat(7, ""), 428_572},
		{repeat(3000, ""), 1_000},
		{append(repeat(3000, ""), loss), 0},
	} {
		b := Summarize(about(4000), failing(c.runs)).Bound
		if b.PerMillion != c.bound || b.Text == "" {
			t.Errorf("%d runs: %d per million (%s), want %d", len(c.runs), b.PerMillion, b.Text, c.bound)
		}
	}
}

// The coverage curve counts each combination of fault kind, point and hit-count bucket
// once.
func TestCover(t *testing.T) {
	records := failing(repeat(12, ""))
	for i := range records {
		records[i].Faults = []FaultCount{{Kind: "kill", Planned: 1, Effective: 1}, {Kind: "reset", Planned: 1}}
		records[i].Points = []PointCount{{Name: "ack", Times: int64(i + 1)}} // hit counts 1, 2, 3, 4, … fall into buckets 1, 2, 2, 3, …
	}
	records[2].Faults = nil
	records[5].Points = append(records[5].Points, PointCount{Name: "delivery", Times: 2})
	records[1].Guards, records[2].Guards = map[string]int64{"busy": 3, "idle": 0}, map[string]int64{"busy": 0, "idle": 0}
	c := Summarize(about(20), records)
	if diff := cmp.Diff([]Step{{1, 1}, {2, 2}, {5, 4}, {10, 6}, {12, 6}}, c.Cover.Curve); diff != "" {
		t.Errorf("curve:\n%s", diff)
	}
	if c.Cover.Reached != 2 || len(c.Cover.Points) != len(faults.Points()) {
		t.Errorf("%d of %d points reached, want 2 of %d", c.Cover.Reached, len(c.Cover.Points), len(faults.Points()))
	}
	for _, p := range c.Cover.Points {
		switch {
		case p.Name == "ack" && (p.Times != 78 || p.Runs != 12), p.Name == "delivery" && (p.Times != 2 || p.Runs != 1):
			t.Errorf("%s: %d times in %d runs", p.Name, p.Times, p.Runs)
		}
	}
	if !slices.Equal(c.Cover.Guards, []Guard{{"busy", 3, 1}, {"idle", 0, 0}}) || !slices.Equal(c.NotExercised.Guards, []string{"idle"}) {
		t.Errorf("of the guards %v, %v never decided anything", c.Cover.Guards, c.NotExercised.Guards)
	}
	never := c.NotExercised.Points
	if len(never) != len(faults.Points())-2 || slices.Contains(never, "ack") {
		t.Errorf("never reached: %v", never)
	}
}

// Fault kinds that never took effect are reported, even if they were planned.
func TestNotExercised(t *testing.T) {
	records := failing([]string{""})
	records[0].Faults = []FaultCount{{Kind: "kill", Planned: 2, Effective: 1}, {Kind: "reset", Planned: 1}}
	records[0].Claims = []string{checker.ClaimGaveUp}
	n := Summarize(about(1), records).NotExercised
	for _, spec := range faults.Kinds() {
		want := spec.In(scenarios.WorldSim) && spec.Kind != faults.Kill
		if got := slices.Contains(n.FaultKinds, string(spec.Kind)); got != want {
			t.Errorf("%s is listed as not exercised: %v, want %v", spec.Kind, got, want)
		}
	}
	if fmt.Sprint(n.Planned) != "[reset]" {
		t.Errorf("planned and never met: %v", n.Planned)
	}
	if len(n.Claims) != len(checker.ClaimNames())-1 {
		t.Errorf("claims: %v", n.Claims)
	}

	processes := about(1)
	processes.Scenarios[0].World = "process"
	n = Summarize(processes, records).NotExercised
	if kinds := strings.Join(n.FaultKinds, " "); strings.Contains(kinds, "cpu-slow") || !strings.Contains(kinds, "partition") || len(n.Points) != 0 {
		t.Errorf("told of real processes: kinds %s, points %v", kinds, n.Points)
	}
}

func TestRecoveries(t *testing.T) {
	records := failing(repeat(15, ""))
	for i := range records {
		if i > 0 {
			records[i].Recovery = &Slowest{Kind: "kill", Took: int64(i)}
		}
	}
	list := Summarize(about(15), records).Recoveries
	if len(list) != MaxRecoveries || list[0].Took != 14 || list[0].Seed != 15 || list[MaxRecoveries-1].Took != 5 {
		t.Errorf("%+v", list)
	}
}

// The summary includes the commands that the user needs next.
func TestSummarySaysWhatAnInvariantMeans(t *testing.T) {
	c := Summarize(about(1), failing([]string{loss}))
	c.Findings[0].Property, c.Findings[0].Cause = checker.Invariants, "one-leader"
	var b bytes.Buffer
	if err := Summary(&b, "out", c, false); err != nil {
		t.Fatal(err)
	}
	if want := "FAIL  Two brokers were leader of one group in the same term. An acknowledged message can"; !strings.Contains(b.String(), want) {
		t.Errorf("the summary lacks %q:\n%s", want, b.String())
	}
}

func TestSummary(t *testing.T) {
	a := about(300)
	a.Ended = EndedBudget
	a.Throughput = Throughput{Workers: 2, Runs: 3, Elapsed: 30_000_000_000}
	c := Summarize(a, failing(append(repeat(2, ""), loss, loss+","+late, corrupt)))
	c.Findings[0].First.Dir = "runs/tiny-3"
	var b bytes.Buffer
	if err := Summary(&b, "out", c, false); err != nil {
		t.Fatal(err)
	}
	brief := b.String()
	if !strings.HasPrefix(brief, "FAIL  The broker loses acknowledged messages.") || strings.Count(brief, "\n") > 20 || !strings.Contains(brief, "(the time budget ran out)") {
		t.Errorf("the summary is:\n%s", brief)
	}
	if err := VerboseSummary(&b, "out", c, false); err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{
		"runs       3 of 5 runs failed: no-data-loss in 2 runs, no-data-corruption in 1 run",
		"5 of 300 runs finished (the time budget ran out), 6 per minute with 2 workers",
		"tiny in sim: 2 passed, 3 failed\n",
		"finding 1  no-data-loss: acked and gone",
		"2 of 5, 40.0 % (95 % confidence interval 11.8 % to 76.9 %)",
		"only in runs that also have an earlier finding",
		"run tiny 3\n            out/runs/tiny-3",
		"finding 2  no-data-corruption: other bytes",
		"resume     pestle campaign tiny\nnext       run tiny 3\n",
	} {
		if !strings.Contains(b.String(), line) {
			t.Errorf("the summary lacks %q:\n%s", line, b.String())
		}
	}
}

func summaryOf(t *testing.T, a About, records ...Record) string {
	t.Helper()
	var b strings.Builder
	if err := VerboseSummary(&b, "out", Summarize(a, records), false); err != nil {
		t.Fatal(err)
	}
	return strings.Join(strings.Fields(b.String()), " ")
}

func TestASlowCampaignIsAdvisedToRunFewerSeedsAtOnce(t *testing.T) {
	a := about(2)
	a.Throughput.Workers = 4
	lacksBacklog := Record{Scenario: "tiny", Seed: 1, Outcome: reports.Inconclusive, Missing: []string{"no backlog"}, Advice: "add a backlog"}
	slow := lacksBacklog
	slow.Seed, slow.TooSlow = 2, true
	if text := summaryOf(t, a, lacksBacklog); !strings.Contains(text, "hint Add a backlog.") {
		t.Errorf("without a slow run: %s", text)
	}
	if text := summaryOf(t, a, lacksBacklog, slow); !strings.Contains(text, "with --parallel 2.") {
		t.Errorf("with a slow run: %s", text)
	}
}

func TestTheSummaryExplainsItsGapsAndKnownBugs(t *testing.T) {
	a := about(1)
	a.Scenarios[0].Subject = &subject.Subject{
		System: "redis", Version: "8.1.0", Parts: []subject.Part{{Name: "image valkey/valkey:8", Digest: "1"}},
		Gaps: []subject.Gap{gap.New(gap.Partial, "power-loss-model", "no write was torn")},
	}
	r := failing([]string{loss})[0]
	r.Violations[0].Bug = "nats-7549"
	r.Hazards = []checker.Hazard{{Name: "power-loss", Limit: "It needs root."}, {Name: "sync-error", Limit: "It needs root."}}
	text := summaryOf(t, a, r)
	for _, want := range []string{
		"in the image valkey/valkey:8", "not tested: No write was torn (power-loss-model)", "power-loss, sync-error: It needs root.",
		"known bug nats-7549", "--set avoid=all",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("the summary lacks %q: %s", want, text)
		}
	}
}

func TestTheShortSummaryShowsARepeatThatDiffered(t *testing.T) {
	var b strings.Builder
	err := Summary(&b, "out", Campaign{Determinism: Determinism{Repeated: 2, Diverged: 1}}, false)
	if err != nil || !strings.Contains(b.String(), "1 with a different result") {
		t.Errorf("got %v and the summary:\n%s", err, &b)
	}
}

func TestHeadlineSaysNoFailureOnlyIfSomeRunsPassed(t *testing.T) {
	for want, c := range map[string]Campaign{
		"no failure":   {Status: reports.Inconclusive, Runs: Outcomes{Passed: 699, Inconclusive: 1}},
		"inconclusive": {Status: reports.Inconclusive, Runs: Outcomes{Inconclusive: 700}},
		"fail":         {Status: reports.Failed, Runs: Outcomes{Passed: 1, Inconclusive: 1, Failed: 1}},
	} {
		if got := c.StatusWord(); got != want {
			t.Errorf("%s: the headline begins with %q, want %q", c.Runs.Text(), got, want)
		}
	}
}

func TestTheShortSummaryOfAPassNamesWhatWasNotTested(t *testing.T) {
	passed := Record{Scenario: "tiny", Seed: 1, Outcome: reports.Passed, Judged: true, Hazards: []checker.Hazard{{Name: "power-loss"}}}
	var b strings.Builder
	if err := Summary(&b, "out", Summarize(about(1), []Record{passed}), false); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(b.String(), "\nnot tested power-loss, other kinds of fault\n") {
		t.Errorf("the summary is:\n%s", &b)
	}
}
