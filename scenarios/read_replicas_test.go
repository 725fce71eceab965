package scenarios

import (
	"strings"
	"testing"
)

func TestWhichPlansReadTheReplicas(t *testing.T) {
	const (
		on       = "phases: {read_replicas: on}\n"
		nats     = "target: {kind: nats, nodes: 3}\n"
		mirrored = "target: {kind: rabbitmq, nodes: 3, settings: {queues: mirrored}}\n"
	)
	for name, c := range map[string]struct {
		text         string
		set          []string
		reads        bool
		limit, fails string
	}{
		"by default":                {text: nats, reads: true},
		"a list of faults":          {text: nats + "faults: []"},
		"with the key":              {text: nats + on, reads: true},
		"one broker":                {text: on},
		"faults: hazards":           {text: nats + "faults: hazards", reads: true},
		"faults: hazards, with off": {text: nats + "faults: hazards\nphases: {read_replicas: off}"},
		"faults: hazards, mirrored": {text: mirrored + "faults: hazards", limit: "quorum queues only"},
		"mirrored":                  {text: mirrored + on, fails: "phases.read_replicas is on, but Pestle reads the replicas of quorum queues only"},
		"mirrored, omitted":         {text: mirrored + on + "unsupported: omit", limit: "quorum queues only"},
		"mirrored, with --set":      {text: mirrored + "unsupported: omit", set: []string{"phases.read_replicas=on"}, fails: "quorum queues only"},
		"at most once":              {text: "target: {nodes: 3}\nworkload: {delivery: at-most-once}\n" + on, fails: "at-most-once"},
	} {
		s, err := Parse("mine.yaml", []byte("name: mine\n"+c.text), c.set)
		if c.fails != "" || err != nil {
			if err == nil || c.fails == "" || !strings.Contains(err.Error(), c.fails) {
				t.Errorf("%s: the error is %v, want %q", name, err, c.fails)
			}
			continue
		}
		plan, err := Expand(s.In(WorldProcess), 1)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if plan.Phases.ReadReplicas != c.reads {
			t.Errorf("%s: the plan reads the replicas: %t", name, plan.Phases.ReadReplicas)
		}
		if limit := plan.HazardScope(WorldProcess).Limits["replica-read"]; !strings.Contains(limit, c.limit) || (limit == "") != (c.limit == "") {
			t.Errorf("%s: the limit is %q, want %q", name, limit, c.limit)
		}
	}
}
