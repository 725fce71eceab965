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

func TestAChangeThatIsUndoneResolvesNothing(t *testing.T) {
	original := tested{subject: "redis 7", recipe: "a", faults: "kill,"}
	edited, upgraded := original, original
	edited.recipe = "b"
	upgraded.subject = "redis 8"
	for _, c := range []struct {
		runs  string
		third tested // the scenario and subject of the third campaign; the others use the original ones
		state State
		note  string
	}{
		{"xx xx ....", edited, Resolved, "the scenario changed before night-3"},
		{"xx xx .... x", edited, Returned, "it was absent from night-3, which tested another version of the scenario"},
		{"xx xx .... x", upgraded, Returned, "it was absent from night-3, which tested redis 8"},
		{"x... x... . x", edited, Ongoing, "it was absent from night-3"},
		{"x... x... ................ .", edited, Rare, "night-3 tested another version of the scenario, and that change was undone"},
		{"x... x... ................ .", upgraded, Rare, "night-3 tested redis 8, and that change was undone"},
	} {
		runs := history(c.runs)
		for i := range runs {
			runs[i].tested = original
			if runs[i].part.Dir == "night-3" {
				runs[i].tested = c.third
			}
		}
		if _, found := trackFindings(runs, nil); found[0].State != c.state || !strings.Contains(found[0].Note, c.note) {
			t.Errorf("%s with %v: %s, %q", c.runs, c.third, found[0].State, found[0].Note)
		}
	}
}
