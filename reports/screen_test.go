package reports

import (
	"fmt"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/scenarios"
)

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

func summaryOfLongFailure(t *testing.T, o SummaryOptions) string {
	t.Helper()
	run, verdict := longFailure()
	var out strings.Builder
	if err := WriteSummary(&out, "long", run, verdict, o); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestAFailureFitsOnAScreenAndKeepsWhatMatters(t *testing.T) {
	text := summaryOfLongFailure(t, SummaryOptions{MaxLines: 20})
	if lines := strings.Count(text, "\n"); lines > screenLines {
		t.Errorf("the summary has %d lines:\n%s", lines, text)
	}
	for _, want := range []string{
		"FAIL", "no-data-loss  fail", "was never consumed", "the ack", "fault number-0", "the loss",
		"28 more warnings", "--verbose", "it is gone", "Turn on the sync.", "next       pestle run long",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("the summary lacks %q:\n%s", want, text)
		}
	}
}

func TestAVerboseFailureIsNotCut(t *testing.T) {
	text := summaryOfLongFailure(t, SummaryOptions{MaxLines: 20, Verbose: true})
	for _, want := range []string{"fault number-29", "warning number-29", "number-29: It is left out."} {
		if !strings.Contains(text, want) {
			t.Errorf("the summary lacks %q", want)
		}
	}
}

func TestAShortTimelineShowsWhyAnEffectWasRepeated(t *testing.T) {
	broker, worker := []string{"broker-1"}, []string{"application-1"}
	steps := []Step{
		{Code: StepFaultBegan, At: worker, Text: "earlier kill"},
		{Code: StepFaultEnded, At: worker},
		{Code: StepFaultBegan, At: broker, Text: "pause"},
		{Code: StepSent, Text: "send"},
		{Code: StepSent, Text: "retry"},
		{Code: StepAcked, Text: "ack"},
		{Code: StepEffect, Text: "effect"},
		{Code: StepEffect, Text: "repeat"},
	}
	var texts []string
	for _, step := range keySteps(steps, shortestTimeline) {
		texts = append(texts, step.Text)
	}
	if got, want := strings.Join(texts, ", "), "pause, retry, ack, effect, repeat"; got != want {
		t.Errorf("the steps are %s, want %s", got, want)
	}
}
