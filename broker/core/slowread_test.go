package core

import (
	"testing"

	"pestle/broker/internal/policy"
	"pestle/broker/step"
)

func settingPolicy(value string) step.Request {
	return step.Request{Kind: step.ReqSet, Topic: "t", Channel: "ch", Setting: policy.Name, Value: []byte(value)}
}

// Two messages are being read from the disk for a consumer for 3 s, while the rules change.
func TestRulesThatChangeDuringAReadApply(t *testing.T) {
	pause := step.Request{Kind: step.ReqPause, Topic: "t", Channel: "ch"}
	resume := step.Request{Kind: step.ReqResume, Topic: "t", Channel: "ch"}
	for _, x := range []struct {
		name, limits       string
		changes            []step.Request
		delivered, waiting int
	}{
		{"nothing", `{"ttl": "1h"}`, nil, 2, 0},
		{"ttl", `{"ttl": "1s"}`, nil, 0, 0},
		{"max_age", `{"max_age": "1s", "keep_unfinished": false}`, nil, 0, 0},
		{"max_age with keep_unfinished", `{"max_age": "1s", "keep_unfinished": true}`, nil, 2, 0},
		{"max_bytes", `{"max_bytes": 1, "keep_unfinished": false}`, nil, 1, 0},
		{"pause", `{"ttl": "1h"}`, []step.Request{pause}, 0, 2},
		{"pause and resume", `{"ttl": "1h"}`, []step.Request{pause, resume}, 2, 0},
		{"pause of the topic", `{"ttl": "1h"}`, []step.Request{{Kind: step.ReqPause, Topic: "t"}}, 2, 0},
		{"order", `{"ttl": "1h"}`, []step.Request{settingPolicy(`{"ordered": true}`)}, 1, 1},
	} {
		t.Run(x.name, func(t *testing.T) {
			c := retaining(t, 1, step.Config{}, x.limits)
			r := c.nodes[1]
			c.must(1, publishing(0, "a", "b"))
			consumer := r.consumer("t", "ch", 0)
			r.evictBodies()
			consumer.Ready(2)
			r.talk()
			held := r.reads
			r.reads = nil
			if len(held) == 0 {
				t.Fatal("no read is pending")
			}
			for _, change := range x.changes {
				c.must(1, change)
			}
			c.pass(3 * second)
			r.reads = held

			got := consumer.deliveries()
			if len(got) != x.delivered {
				t.Errorf("%d messages were delivered, want %d", len(got), x.delivered)
			}
			for _, m := range got {
				if m.Attempts != 1 {
					t.Errorf("a first delivery counts as attempt %d", m.Attempts)
				}
			}
			if depth := r.stats("t", "ch").Depth; depth != int64(x.waiting) {
				t.Errorf("%d messages wait, want %d", depth, x.waiting)
			}
		})
	}
}
