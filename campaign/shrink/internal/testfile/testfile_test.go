package testfile

import (
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pestle/faults"
	"pestle/scenarios"
)

func expand(t *testing.T, s scenarios.Scenario, err error, seed uint64) scenarios.Plan {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	plan, err := scenarios.Expand(s.In(scenarios.WorldProcess), seed)
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

func kindsOf(p scenarios.Plan) (kinds []faults.Kind) {
	for _, f := range p.Faults {
		kinds = append(kinds, f.Kind)
	}
	slices.Sort(kinds)
	return kinds
}

func TestAFileHasTheTargetAndTheFaultsOfItsPlan(t *testing.T) {
	for _, c := range []struct {
		scenario string
		set      []string
	}{
		{"hazards", []string{"target.nodes=3"}},
		{"targets/redis-safe", []string{"faults=hazards", "target.settings.appendfsync=everysec"}},
		{"targets/nats-safe", []string{"faults=hazards"}},
		{"targets/kafka-safe", []string{"faults=hazards", "target.settings.acks=leader"}},
		{"targets/redis-safe", nil},
		{"first-light", nil},
	} {
		t.Run(c.scenario+" "+strings.Join(c.set, " "), func(t *testing.T) {
			s, err := scenarios.Load(c.scenario, c.set)
			plan := expand(t, s, err, 2)
			file, err := New(plan, scenarios.WorldProcess, filepath.Join(t.TempDir(), "test.yaml"))
			if err != nil {
				t.Fatal(err)
			}
			plan.Target.ThresholdsDrawn = false // the file states what the seed has drawn
			if !reflect.DeepEqual(file.Plan.Target, plan.Target) {
				t.Errorf("the target is %+v, want %+v", file.Plan.Target, plan.Target)
			}
			if got, want := kindsOf(file.Plan), kindsOf(plan); !slices.Equal(got, want) {
				t.Errorf("the faults are %v, want %v", got, want)
			}
		})
	}
}

func TestTheTextHasTheFilesPlan(t *testing.T) {
	s, err := scenarios.Load("first-light", nil)
	file, err := New(expand(t, s, err, 1), scenarios.WorldProcess, filepath.Join(t.TempDir(), "test.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	text := file.Text("a comment\nname: injected")
	s, err = scenarios.Parse("elsewhere.yaml", text, nil)
	if expand(t, s, err, seed).Hash() != file.Plan.Hash() {
		t.Errorf("this text has another plan:\n%s", text)
	}
}

func TestTextStaysText(t *testing.T) {
	for value, want := range map[string]string{"redis": "redis", "no": `"no"`, "7.0": `"7.0"`, "a: b\n#c": `"a: b\n#c"`} {
		if got := quoted(value); got != want {
			t.Errorf("%q is written as %s, want %s", value, got, want)
		}
	}
}
