package campaign

import (
	"slices"
	"testing"

	"pestle/checker"
	"pestle/scenarios"
)

func TestGaps(t *testing.T) {
	for _, c := range []struct {
		what string
		set  []string
		want []string
	}{
		{"the usual scenario has all", nil, nil},
		{"nothing is broken", []string{"faults=[]"}, []string{checker.MessageOrdering, checker.NoDataLoss, checker.ProducerProgress, checker.ConsumerProgress}},
		{"nobody sees an order", []string{"properties=[message-ordering]", "workload.channels=[{name: shared, consumers: 2}]", "faults=[{kind: kill, target: broker, for: 500ms}]"}, []string{checker.MessageOrdering}},
		{"nobody asks for one", []string{"workload.channels=[{name: shared, consumers: 2}]"}, nil},
		{"a system without order has none to see", []string{"properties=[message-ordering]", "target.kind=nsq", "workload.channels=[{name: shared, consumers: 2}]", "faults=[{kind: kill, target: broker, for: 500ms}]"}, nil},
		{"what is not required is not missed", []string{"faults=[]", "properties=[no-data-corruption]"}, nil},
	} {
		scenario, err := scenarios.Load("../scenarios/usual.yaml", c.set)
		if err != nil {
			t.Fatalf("%s: %v", c.what, err)
		}
		plan, err := scenarios.Expand(scenario, 1)
		if err != nil {
			t.Fatalf("%s: %v", c.what, err)
		}
		var got []string
		for _, g := range LikelyGaps(plan, WorldProcess) {
			got = append(got, g.Name)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: gaps in %v, want %v", c.what, got, c.want)
		}
	}
}
