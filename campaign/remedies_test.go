package campaign

import (
	"maps"
	"testing"

	"pestle/checker"
	"pestle/history"
	"pestle/scenarios"
	"pestle/systems/target"
)

func TestOnlyOutagesBeforeALossCanExplainIt(t *testing.T) {
	s, err := scenarios.Parse("/shop/stack.yaml", []byte(`
name: shop
compose: {files: [compose.yaml]}
target: {kind: redis, running: [{service: queue, address: "queue:6379"}]}
workload: {topic: orders}
application: {service: worker, stores: [cache], effects: {service: db, command: [list]}}
faults: standard
`), nil)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := scenarios.Expand(s, 1)
	if err != nil {
		t.Fatal(err)
	}
	processes := map[string]string{}
	for _, p := range scenarios.Cast(plan) {
		processes[plan.ServiceOf(p)] = p.Name
	}
	walk := func(observe func(*history.Event) error) error {
		for i, f := range [][2]string{{"pause", "db"}, {"kill", "queue"}, {"power-loss", "cache"}, {"kill", "cache"}, {"kill", "db"}} {
			_ = observe(&history.Event{T: int64(i), Ev: history.Fault, Edge: history.EdgeEffective, What: f[0], Target: processes[f[1]]})
		}
		return nil
	}
	for slug, want := range map[string]map[string]target.Outage{
		checker.NoLostEffects:     {"queue": target.BrokerEnded, "cache": target.PowerWasLost},
		checker.NoRepeatedEffects: nil,
	} {
		verdict := checker.Verdict{Properties: []checker.Property{{Slug: slug, Violations: []checker.Violation{{T: 3}}}}}
		if got := outagesBeforeLoss(plan, verdict, walk); !maps.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", slug, got, want)
		}
	}
}
