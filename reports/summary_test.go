package reports

import (
	"strings"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/internal/gap"
	"pestle/internal/testsize"
	"pestle/scenarios"
)

// everyPropertyPasses returns a passing run that requires every property. Some of its
// planned faults did not take effect, for various reasons.
func everyPropertyPasses() (Run, checker.Verdict) {
	verdict := checker.Verdict{Status: checker.Pass}
	for _, entry := range checker.Catalog() {
		p := checker.Property{Slug: entry.Slug, Required: true, Status: checker.Pass, Counters: map[string]int64{}}
		for _, c := range checker.Counters() {
			if c.Property == p.Slug && !strings.HasSuffix(c.Code, "-") {
				p.Counters[c.Code] = 1_112_732
			}
		}
		verdict.Properties = append(verdict.Properties, p)
	}
	run := Run{Scenario: "all", PlanHash: "0011", World: "sim", Command: "pestle run all --seed 1", Faults: &FaultSummary{}}
	run.Faults.Add([]FaultKind{{Kind: "kill", Planned: 9, TookEffect: 5}}, []FaultReason{
		{Reason: faults.ReasonNoEffect, Count: 2}, {Reason: faults.ReasonNotDue, Count: 1}, {Reason: faults.ReasonTargetBusy, Count: 1},
	})
	return run, verdict
}

func summaryText(t *testing.T, run Run, verdict checker.Verdict, o SummaryOptions) string {
	t.Helper()
	var out strings.Builder
	if err := WriteSummary(&out, "runs/a", run, verdict, o); err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(out.String()) {
		if columns(line) > SummaryWidth+1 {
			t.Errorf("a line is wider than %d columns: %s", SummaryWidth, line)
		}
	}
	return out.String()
}

func TestAPassFitsItsLinesAndNamesEveryRequiredProperty(t *testing.T) {
	run, verdict := everyPropertyPasses()
	for limit := 16; limit <= 40; limit += testsize.Choose(24, 1) {
		text := summaryText(t, run, verdict, SummaryOptions{MaxLines: limit})
		if lines := strings.Count(text, "\n"); lines > limit {
			t.Errorf("%d lines, want at most %d:\n%s", lines, limit, text)
		}
		wants := []string{"5 of 9 planned faults", "2 missed (no-effect)", "1 missed (target-busy)", "runs/a/report.html", run.Command}
		for _, p := range verdict.Properties {
			wants = append(wants, p.Slug)
		}
		for _, want := range wants {
			if !strings.Contains(text, want) {
				t.Errorf("the summary of %d lines lacks %q:\n%s", limit, want, text)
			}
		}
	}
}

func TestCountersHaveUnitsAndPluralsAndZerosNeedVerbose(t *testing.T) {
	verdict := checker.Verdict{Status: checker.Pass, Properties: []checker.Property{
		{Slug: checker.BoundedStorage, Required: true, Status: checker.Pass, Counters: map[string]int64{"max-excess-bytes": 1_112_732, "storage-samples": 1}},
		{Slug: checker.Refusals, Required: true, Status: checker.Pass, Counters: map[string]int64{"sends-refused": 0}},
		{Slug: checker.PollMonotonic, Status: checker.NotApplicable, Reason: "no offsets"},
	}}
	for _, verbose := range []bool{false, true} {
		text := summaryText(t, Run{}, verdict, SummaryOptions{Verbose: verbose})
		if !strings.Contains(text, "1.1 MB peak excess disk usage · 1 disk usage sample\n") ||
			strings.Contains(text, "0 sends refused") != verbose || strings.Contains(text, checker.PollMonotonic) != verbose {
			t.Errorf("verbose is %v:\n%s", verbose, text)
		}
	}
}

func TestARunThatDoesNotPassEndsWithCauseAndNextCommand(t *testing.T) {
	lost := checker.Verdict{Status: checker.Fail, Properties: []checker.Property{{
		Slug: checker.NoDataLoss, Required: true, Status: checker.Fail, Total: 1,
		Violations: []checker.Violation{{ID: "producer-1-2", Code: "acked-message-lost"}},
	}}}
	weak := checker.Verdict{Status: checker.Inconclusive, Reason: "no kill fault took effect"}
	small := &Smallest{Story: Story{What: "It was lost."}, Command: "pestle replay runs/a/smallest"}
	remedies := []string{"Turn on the sync."}
	for _, c := range []struct {
		run         Run
		verdict     checker.Verdict
		cause, next string
	}{
		{Run{World: "sim"}, lost, "no-data-loss: acked message neither", "pestle shrink runs/a"},
		{Run{World: "sim", Shrunk: true}, lost, "no-data-loss", "pestle replay runs/a --message producer-1-2"},
		{Run{World: "sim", Smallest: small}, lost, "It was lost.", small.Command},
		{Run{World: "process"}, lost, "no-data-loss", "pestle shrink runs/a"},
		{Run{World: "docker", Command: "pestle run a", Remedies: remedies}, lost, "no-data-loss", "pestle run a"},
		{Run{World: "docker", Command: "pestle run a", Remedies: remedies, Diagnosis: &Diagnosis{Remedies: remedies}}, lost, "no-data-loss", "pestle shrink runs/a"},
		{Run{}, weak, weak.Reason, "pestle check runs/a --verbose"},
		{Run{Partial: true, Command: "pestle run a"}, weak, "the run was interrupted", "pestle run a"},
		{Run{Skipped: gap.Skips([]string{"needs root"})}, weak, "needs root", "pestle doctor"},
		{Run{HarnessError: "port in use"}, weak, "port in use", "pestle doctor"},
	} {
		text := summaryText(t, c.run, c.verdict, SummaryOptions{})
		if !strings.Contains(text, "\ncause      "+c.cause) || !strings.HasSuffix(text, "\nnext       "+c.next+"\n") {
			t.Errorf("want the cause %q and the command %q:\n%s", c.cause, c.next, text)
		}
	}
}

func TestOmissionsAreInTheSummaryTheVerdictAndThePage(t *testing.T) {
	run, verdict := everyPropertyPasses()
	run.Omissions = []scenarios.Omission{
		{Name: "crash", Reason: "It loses <data>.", Switch: "--set restore=crash", Restores: []string{"faults.0.kind=kill"}},
		{Name: "slow-disk", Reason: "It is slow.", Switch: "--set restore=slow-disk"},
	}
	s := newSynthetic()
	s.run.Omissions = run.Omissions
	line, err := NewVerdictFile(run, verdict, &Tally{}).Line()
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		summaryText(t, run, verdict, SummaryOptions{}):             "crash: It loses <data>. To test it: --set restore=crash",
		summaryText(t, run, verdict, SummaryOptions{MaxLines: 15}): "crash, slow-disk;",
		string(line):             `"switch":"--set restore=crash","restores":["faults.0.kind=kill"]`,
		string(renderPage(t, s)): "It loses &lt;data&gt;. To test it: <code>--set restore=crash</code>",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in:\n%.2000s", want, text)
		}
	}
}
