package scenarios

import (
	"strings"
	"testing"
)

const standardScenario = `
name: s
target: {kind: pestle}
application: {command: [service], effects: {topic: out}}
faults: standard
`

func TestStandardPlanSurvivesItsFileAndNamesWhatItSkips(t *testing.T) {
	s, err := Parse("s.yaml", []byte(standardScenario), []string{"workload.msg_timeout=9s", "standard.skip=[outages]", "phases.recovery=30s", "application.guarantee=exactly-once"})
	if err != nil {
		t.Fatal(err)
	}
	whole, err := Expand(s, 1)
	if err != nil {
		t.Fatal(err)
	}
	p, err := ParsePlan(whole.WithService(whole.Service().WithOnlyTrial("kill/x")).Canonical())
	if err != nil {
		t.Fatal(err)
	}
	if p.Standard.Hold != 10*second || p.Standard.Only != "kill/x" || whole.Standard.Only != "" || len(p.Omissions) != 2 || len(p.Faults) != 0 {
		t.Errorf("got %+v with the omissions %v and the faults %v", p.Standard, p.Omissions, p.Faults)
	}
}

func TestStandardMistakes(t *testing.T) {
	for _, test := range []struct{ old, replacement, want string }{
		{"standard", "standart", "a list of mappings, or hazards, or standard"},
		{"application:", "x-application:", "add the key application"},
		{"faults: standard", "standard: {hold: 1s}", "applies only with faults: standard"},
	} {
		_, err := Parse("s.yaml", []byte(strings.Replace(standardScenario, test.old, test.replacement, 1)), nil)
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("with %s: got %v, want %q", test.replacement, err, test.want)
		}
	}
}

func TestOnlyAStoreCanBeInMemory(t *testing.T) {
	const store = "application.processes=[{name: cache, store: true, command: [cache], ready: {port: true}}]"
	s, err := Parse("s.yaml", []byte(standardScenario), []string{store, "application.in_memory=[cache]"})
	if err != nil {
		t.Fatal(err)
	}
	if !s.most.Application.Service("cache").InMemory {
		t.Error("the store is not marked")
	}
	_, err = Parse("s.yaml", []byte(standardScenario), []string{store, "application.in_memory=[db]"})
	if err == nil || !strings.Contains(err.Error(), `has "db", which is no store`) {
		t.Errorf("got %v", err)
	}
}
