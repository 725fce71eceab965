package reports

import (
	"fmt"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/internal/gap"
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

// longFailure returns a failed run that has too much of everything.
func longFailure() (Run, checker.Verdict) {
	run := Run{ID: "long", World: scenarios.WorldProcess, Command: "pestle run long", Remedies: []string{"Turn on the sync."}}
	verdict := checker.Verdict{Status: checker.Fail}
	verdict.Properties = []checker.Property{{
		Slug: checker.NoDataLoss, Required: true, Status: checker.Fail, Total: 1,
		Violations: []checker.Violation{{ID: "producer-1-1", Cause: "it is gone", Detail: "producer-1-1 was never consumed"}},
	}}
	run.Timeline = []TimelineEvent{{Code: StepSent, Text: "the send"}, {Code: StepAcked, Text: "the ack"}}
	for i := range 30 {
		name := fmt.Sprint("number-", i)
		verdict.Properties = append(verdict.Properties, checker.Property{Slug: name, Required: true, Status: checker.Pass})
		run.Timeline = append(run.Timeline, TimelineEvent{Code: StepFaultBegan, Text: "fault " + name})
		run.Omissions = append(run.Omissions, scenarios.Omission{Name: name, Reason: "It is left out."})
		run.Warnings = append(run.Warnings, "warning "+name)
	}
	run.Timeline = append(run.Timeline, TimelineEvent{Code: StepLostInMemory, Text: "the loss"}, TimelineEvent{Code: StepViolation})
	return run, verdict
}

func TestAPassHasTenLinesAndKeepsWhatLimitsIt(t *testing.T) {
	run, verdict := everyPropertyPasses()
	long := strings.Repeat(" and so on", 30)
	run.Assumes, run.Warnings = "acks=all"+long, []string{"It evicts" + long, "second" + long, "third", "fourth"}
	verdict.Hazards = []checker.Hazard{{Name: "node-crash", Tested: true, Count: 1}, {Name: "power-loss"}}
	text := summaryText(t, run, verdict, SummaryOptions{Next: "pestle campaign all"})
	if lines := countLines(text); lines > 10 {
		t.Errorf("the summary has %d lines:\n%s", lines, text)
	}
	for _, want := range []string{"not tested power-loss", "It evicts", "2 more", "assumes    acks=all", "runs/a/report.html", "next       pestle campaign all"} {
		if !strings.Contains(text, want) {
			t.Errorf("the summary lacks %q:\n%s", want, text)
		}
	}
}

func TestAFailureHasTwentyLinesAndItsCauseFirst(t *testing.T) {
	run, verdict := longFailure()
	text := summaryText(t, run, verdict, SummaryOptions{})
	if lines := strings.Split(text, "\n"); len(lines)-1 > 20 || !strings.HasPrefix(lines[1], "cause      no-data-loss: producer-1-1 was never consumed") {
		t.Errorf("the summary has %d lines:\n%s", len(lines)-1, text)
	}
	for _, want := range []string{"the ack", "fault number-0", "the loss", "Turn on the sync.", "not tested number-0", "next       pestle run long"} {
		if !strings.Contains(text, want) {
			t.Errorf("the summary lacks %q:\n%s", want, text)
		}
	}
	text = summaryText(t, run, verdict, SummaryOptions{Verbose: true})
	for _, want := range []string{"fault number-29", "warning number-29", "number-29: It is left out."} {
		if !strings.Contains(text, want) {
			t.Errorf("the verbose summary lacks %q", want)
		}
	}
}

func TestAFailureFollowsOnlyTheMessageOfItsSmallestRun(t *testing.T) {
	run, verdict := longFailure()
	run.What = "producer-1-1 was lost."
	steps := []Step{{Text: "producer-1 sends the message"}, {Text: "it is lost"}, {Text: "violation: producer-1-6 is gone"}}
	run.Smallest = &Smallest{Story: Story{What: "producer-1-6 was lost.", Steps: steps}, Faults: 1, Command: "pestle replay smallest"}
	text := summaryText(t, run, verdict, SummaryOptions{})
	if !strings.HasPrefix(text, "FAIL  producer-1-6 was lost.\n") || strings.Contains(text, "producer-1-1") {
		t.Errorf("the summary does not keep to producer-1-6:\n%s", text)
	}
}

func TestAViolatedInvariantSaysWhatItMeansForMessages(t *testing.T) {
	verdict := checker.Verdict{Status: checker.Fail, Properties: []checker.Property{{
		Slug: checker.Invariants, Required: true, Status: checker.Fail, Total: 1, Violations: []checker.Violation{{Code: "vote-kept"}},
	}}}
	if text := summaryText(t, Run{}, verdict, SummaryOptions{}); !strings.Contains(text, "An acknowledged message can then be lost.") {
		t.Errorf("the summary does not say it:\n%s", text)
	}
}

func TestCountersHaveUnitsAndPlurals(t *testing.T) {
	verdict := checker.Verdict{Status: checker.Pass, Properties: []checker.Property{
		{Slug: checker.BoundedStorage, Required: true, Status: checker.Pass, Counters: map[string]int64{"max-excess-bytes": 1_112_732, "storage-samples": 1}},
		{Slug: checker.Refusals, Required: true, Status: checker.Pass, Counters: map[string]int64{"sends-refused": 0}},
		{Slug: checker.PollMonotonic, Status: checker.NotApplicable, Reason: "no offsets"},
	}}
	text := summaryText(t, Run{}, verdict, SummaryOptions{Verbose: true})
	for _, want := range []string{"1.1 MB peak excess disk usage · 1 disk usage sample\n", "0 sends refused", checker.PollMonotonic} {
		if !strings.Contains(text, want) {
			t.Errorf("the summary lacks %q:\n%s", want, text)
		}
	}
}

func TestARunThatDoesNotPassHasItsCauseAndTheNextCommand(t *testing.T) {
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
		{Run{World: "sim", Smallest: small}, lost, "The failure needs no fault.", small.Command},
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
		summaryText(t, run, verdict, SummaryOptions{Verbose: true}): "crash: It loses <data>. To test it: --set restore=crash",
		summaryText(t, run, verdict, SummaryOptions{}):              "not tested crash, slow-disk",
		string(line):             `"switch":"--set restore=crash","restores":["faults.0.kind=kill"]`,
		string(renderPage(t, s)): "It loses &lt;data&gt;. To test it: --set restore=crash",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in:\n%.2000s", want, text)
		}
	}
}
