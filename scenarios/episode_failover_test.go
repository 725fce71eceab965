package scenarios

import (
	"slices"
	"testing"

	"pestle/faults"
)

func TestALongOutageAwaitsTheFailoverOfAReplicatedSetup(t *testing.T) {
	for _, c := range []struct {
		lines           string
		awaits, limited bool
	}{
		{"target: {nodes: 3}", true, false},
		{"target: {kind: kafka, nodes: 3}", true, false},
		{"target: {kind: rabbitmq, nodes: 3, settings: {queues: classic}}", true, false},
		{"target: {kind: nats, nodes: 3, settings: {replicas: one}}\nfaults: []\nepisodes: 0", false, false},
		{"target: {kind: redis, nodes: 3}", false, true},
		{"target: {kind: redis, nodes: 3, settings: {acks: primary}}", true, false},
		{"target: {kind: nsq, nodes: 3}", false, false},
	} {
		plan := expand(t, mustParse(t, c.lines).In(WorldProcess), 1)
		at := slices.IndexFunc(plan.Faults, func(f faults.Fault) bool { return len(f.Until) > 0 && f.Until[0].For == faults.Survived })
		limit := plan.HazardScope(WorldProcess).Limits["long-outage"]
		if (at >= 0) != c.awaits || (limit != "") != c.limited {
			t.Errorf("%s\nhas the outage at %d, and the limit %q", c.lines, at, limit)
		}
		staysAway := func(f faults.Fault) bool {
			return at >= 0 && f.Episode == plan.Faults[at].Episode && !f.OnBroker() && f.Until[0].For != faults.Struck
		}
		if slices.ContainsFunc(plan.Faults, staysAway) {
			t.Errorf("%s\nkeeps a consumer away during the outage", c.lines)
		}
	}
}
