package main

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"pestle/scenarios"
)

func TestScenariosListsEveryBuiltInScenario(t *testing.T) {
	t.Chdir(t.TempDir())
	mustWrite(t, "scenarios/swarm.yaml", "a file that shadows a built-in name")
	var got struct{ Scenarios []scenarioEntry }
	if err := json.Unmarshal([]byte(outputOf(t, exitPass, "scenarios", "--json")), &got); err != nil || len(got.Scenarios) != len(scenarios.Names()) {
		t.Fatalf("%d scenarios, error %v", len(got.Scenarios), err)
	}
	for _, s := range got.Scenarios {
		if s.About == "" || s.System == "" || len(s.Worlds) == 0 {
			t.Errorf("%+v is incomplete", s)
		}
	}
	text := outputOf(t, exitPass, "scenarios", "--system", "kafka")
	if !regexp.MustCompile(`(?m)^targets/kafka +kafka +process,docker +\w`).MatchString(text) || strings.Contains(text, "swarm") {
		t.Error(text)
	}
	outputOf(t, exitUsage, "scenarios", "--system", "nosuch")
}

func TestPipedScenariosAreShortUnlessAllAreAskedFor(t *testing.T) {
	short := outputOf(t, exitPass, "scenarios")
	if n := strings.Count(short, "\n  "); n != 12 || !strings.Contains(short, "pestle scenarios --all") {
		t.Errorf("the list has %d scenarios, want a dozen and the way to the others:\n%s", n, short)
	}
	table := outputOf(t, exitPass, "scenarios", "--all")
	if got, want := strings.Count(table, "\n"), 1+len(scenarios.Names()); got != want {
		t.Errorf("the table has %d lines, want %d", got, want)
	}
}
