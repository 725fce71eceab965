package checker

import (
	"testing"
)

func TestUndisturbedOrderExcusesOnlyWhatMayHaveBeenInTransit(t *testing.T) {
	shuffled := script("0 h phase boot").edit(t,
		"+ 10 o1 started 1", "+ 20 o1 connected",
		"+ 1000 h fault kill consumer-ordered-1 effective 1",
		"+ 3000 p1 attempt 1", "+ 3001 p1 ack 1", "+ 3002 p1 attempt 2", "+ 3003 p1 ack 2",
		"+ 4000 h fault kill broker-1 effective 2", "+ 4200 h fault kill broker-1 ended 2",
		"+ 4300 h fault kill consumer-ordered-1 ended 1", "+ 4310 o1 started 2", "+ 4400 o1 connected",
		"+ 4500 o1 consume p1-2 @2", "+ 4501 o1 consume p1-1 @1",
	)
	during := func(kind, target, from, to string) []string {
		return []string{"+ " + from + " h fault " + kind + " " + target + " effective 3", "+ " + to + " h fault " + kind + " " + target + " ended 3"}
	}
	for _, c := range []struct {
		name  string
		edits []string
		want  int64
	}{
		{"a shuffled backlog after a restart", nil, 1},
		{"the consumer had just died", []string{"+ 2500 h fault kill consumer-ordered-1 effective 1", "- 1000 h fault kill consumer-ordered-1 effective 1"}, 0},
		{"the network hid its death", during("silence", "consumer-ordered-1", "900", "1100"), 0},
		{"the broker was too slow to notice it", during("pause", "broker-1", "1100", "2900"), 0},
		{"a fault met its first attempt to connect", during("reset", "consumer-ordered-1", "4320", "4330"), 0},
		{"its new connection broke", []string{"+ 4410 o1 disconnected", "+ 4420 o1 connected"}, 0},
	} {
		cfg := testConfig()
		cfg.Order = OrderUndisturbed
		v := verdictOf(t, cfg, shuffled.edit(t, c.edits...).events(t))
		if p := v.property(t, MessageOrdering); p.Total != c.want {
			t.Errorf("%s: %d violations, want %d: %s", c.name, p.Total, c.want, explain(v))
		}
	}
}
