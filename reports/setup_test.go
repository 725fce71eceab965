package reports

import (
	"errors"
	"strings"
	"testing"

	"pestle/checker"
	"pestle/internal/setup"
)

func TestASetupErrorIsShortAndStartsWithItsCause(t *testing.T) {
	err := setup.Error(setup.Target, errors.New("broker-1 exited"), "Correct target.flags.")
	run := Run{World: "process", Command: "pestle run a", HarnessError: err.Error()}
	verdict := checker.New(checker.Config{}).Verdict()
	lines := strings.Split(strings.TrimSpace(summaryText(t, run, verdict, SummaryOptions{})), "\n")
	if len(lines) != 5 || lines[1] != "cause      broker-1 exited" || lines[2] != "hint       Correct target.flags." {
		t.Errorf("the summary is %q", lines)
	}
	run.HarnessError = "port in use"
	if text := summaryText(t, run, verdict, SummaryOptions{}); strings.Contains(text, "doctor") {
		t.Errorf("pestle doctor does not check the process world:\n%s", text)
	}
}
