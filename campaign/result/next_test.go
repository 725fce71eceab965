package result

import (
	"strings"
	"testing"

	"pestle/checker"
	"pestle/reports"
)

// explained returns the summary of a campaign whose only run has a violation with one suspect.
func explained(t *testing.T, world string, suspect reports.Suspect) string {
	t.Helper()
	a := about(1)
	a.Scenarios = a.Scenarios[:1]
	a.Scenarios[0].World = world
	x := &reports.Explanation{
		Headline: "Redis does not start after a power loss.", Hints: []string{"Sync more often."},
		Suspects:       []reports.NamedSuspect{{Suspect: suspect, Text: "the second blow"}},
		HazardFailures: reports.HazardFailures{Failed: []string{"power-loss"}},
	}
	r := Record{
		Scenario: a.Scenarios[0].Name, Seed: a.From, Outcome: reports.Failed, Judged: true, Dir: "runs/a",
		Hazards:    []checker.Hazard{{Name: "power-loss", Tested: true}},
		Violations: []Violation{{Property: checker.ComesBack, Code: "broker-exited", Detail: "it exited; its log ends: loading | bad file", Explanation: x}},
	}
	var b strings.Builder
	if err := Summary(&b, "out", Summarize(a, []Record{r}), false); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestTheSummaryExplainsAFindingAsItsRunDoes(t *testing.T) {
	text := explained(t, "docker", reports.Suspect{Episode: 2, Fault: 5})
	for _, want := range []string{
		"FAIL  Redis does not start after a power loss.\ncause      comes-back: it exited\nlog        > bad file\nsuspect    the second blow\nhint       Sync more often.\n",
		"hint       The failure may need more than this episode.",
		"next       pestle replay out/runs/a --only episode-2\n",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("the summary lacks %q:\n%s", want, text)
		}
	}
}

func TestAFindingWithoutAnEpisodeLeadsToShrink(t *testing.T) {
	if text := explained(t, "process", reports.Suspect{Fault: 5}); !strings.HasSuffix(text, "next       pestle shrink out/runs/a\n") {
		t.Errorf("the summary is:\n%s", text)
	}
}

func TestASimulatedFindingKeepsItsNextCommand(t *testing.T) {
	if text := explained(t, "sim", reports.Suspect{Episode: 2, Fault: 5}); strings.Contains(text, "--only") {
		t.Errorf("the summary is:\n%s", text)
	}
}

func TestAFailedRunThatWasCutOffLeadsToItsWholeReplay(t *testing.T) {
	for attempt, want := range map[Attempt]bool{
		{Outcome: reports.Failed, CutOff: CutByInterrupt}:       true,
		{Outcome: reports.Inconclusive, CutOff: CutByInterrupt}: false,
	} {
		note := Campaign{Attempts: []Attempt{attempt}}.AttemptsNote()
		if strings.Contains(note, "only a symptom; pestle replay") != want {
			t.Errorf("the note is %q", note)
		}
	}
}

func TestABudgetThatCutsRunsOff(t *testing.T) {
	summary := func(records ...Record) string {
		a := about(8)
		a.Ended, a.Command = EndedBudget, "pestle campaign tiny --seeds 8 --budget 3s --out out"
		c := Summarize(a, records)
		c.Attempts = []Attempt{{Scenario: "tiny", Seed: 2, CutOff: CutByBudget}, {Scenario: "tiny", Seed: 3, CutOff: CutByBudget}}
		var b strings.Builder
		if err := Summary(&b, "out", c, false); err != nil {
			t.Fatal(err)
		}
		return b.String()
	}
	if text := summary(); !strings.Contains(text, "too short for one run") || !strings.Contains(text, "--seeds 8 --out out\n") {
		t.Errorf("without a result, the summary is:\n%s", text)
	}
	text := summary(Record{Scenario: "tiny", Seed: 1, Outcome: reports.Passed, Judged: true})
	if !strings.Contains(text, "; 2 runs cut off") || strings.Contains(text, "warning") || !strings.Contains(text, "--budget 3s") {
		t.Errorf("with a result, the summary is:\n%s", text)
	}
}
