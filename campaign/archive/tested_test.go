package archive

import (
	"strings"
	"testing"

	"pestle/reports"
)

func TestAWeakerScenarioResolvesNothing(t *testing.T) {
	before := tested{subject: "redis 7", recipe: "a", faults: "kill,kill on broker,"}
	for _, c := range []struct {
		after tested
		state State
		note  string
	}{
		{tested{subject: "redis 8", recipe: "a", faults: before.faults}, Resolved, "from redis 7 to redis 8"},
		{tested{subject: "redis 7", recipe: "b", faults: before.faults}, Resolved, "the scenario changed"},
		{tested{subject: "redis 7", recipe: "b", faults: "pause,pause on broker,"}, New, "had no kill,"},
		{tested{subject: "redis 7", recipe: "b", faults: "kill,kill on producer,"}, New, "had no kill on broker"},
		{tested{subject: "redis 7", recipe: "b", faults: noFaults}, New, "had no kill,"},
	} {
		runs := []run{{campaign: 1, whole: "1", tested: before, outcome: reports.Failed, findings: []string{"f"}, part: Part{At: 1}}}
		for seed := range int64(20) {
			runs = append(runs, run{campaign: 2, whole: "2", tested: c.after, outcome: reports.Passed, seed: seed, part: Part{At: 2 + seed}})
		}
		if _, found := trackFindings(runs, nil); found[0].State != c.state || !strings.Contains(found[0].Note, c.note) {
			t.Errorf("after %v: %s, %q", c.after, found[0].State, found[0].Note)
		}
	}
}
