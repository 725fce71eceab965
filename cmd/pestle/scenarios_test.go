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
