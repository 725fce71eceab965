package main

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"pestle/campaign"
	"pestle/campaign/stored"
	"pestle/faults"
	"pestle/reports"
	"pestle/scenarios"
)

func wantAll(t *testing.T, what, text string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(text, want) {
			t.Errorf("%s lacks %q:\n%.3000s", what, want, text)
		}
	}
}

func fileText(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestAPassSaysThatMostFaultsWereMissed(t *testing.T) {
	const headline = "properties hold, but only 2 of 7 planned faults took effect."
	for name, out := range map[string]string{
		"run": runShort(t), "check": outputOf(t, exitPass, "check", "run"), "replay": outputOf(t, exitPass, "replay", "run"),
	} {
		wantAll(t, name, out, headline)
	}
	wantAll(t, "check --verbose", outputOf(t, exitPass, "check", "run", "--verbose"), "(kill 2/7)", "5 missed (trigger-not-reached)", "snapshot-sent")
	wantAll(t, "the page", fileText(t, "run/report.html"), headline, `class="warning"`)

	verdict, err := stored.ReadVerdict("run")
	if err != nil {
		t.Fatal(err)
	}
	s := verdict.FaultSummary
	if diff := cmp.Diff([]reports.FaultKind{{Kind: "kill", Planned: 7, TookEffect: 2}}, s.Kinds); diff != "" || verdict.Faults["kill"] != 2 {
		t.Errorf("faults is %v; the kinds differ (-want +got):\n%s", verdict.Faults, diff)
	}
	if s.Planned != 7 || s.TookEffect != 2 || s.Warning == "" || len(s.Missed) != 5 || s.Missed[0].Reason != faults.ReasonTriggerNotReached {
		t.Errorf("fault_summary is %+v", s)
	}

	// If faults.ndjson is missing, the fault count still comes from the run's history.
	if err := os.Remove("run/faults.ndjson"); err != nil {
		t.Fatal(err)
	}
	wantAll(t, "check without a journal", outputOf(t, exitPass, "check", "run", "--verbose"), headline, "5 missed (unknown)")
}

func TestAFailureOfAnotherSystemIsNotSearchedInSimulation(t *testing.T) {
	scenario, err := scenarios.Load("targets/nats", nil)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := scenarios.Expand(scenario, 1)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	shrinkFailure(t.Context(), newDisplay(&out), plan, &campaign.Result{Dir: t.TempDir()}, time.Second)
	if out.Len() > 0 {
		t.Errorf("it prints:\n%s", &out)
	}
}
