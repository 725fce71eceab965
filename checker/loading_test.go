package checker

import (
	"fmt"
	"testing"
)

// The flood takes 20 s and the recovery bound is 9 s, so the broker must serve 29 s after its restart.
func TestARestartMayTakeAsLongAsTheFlood(t *testing.T) {
	const restarted script = `
		0 h phase boot
		0 h ready broker-1
		0 h phase warm-up
		500 p1 attempt 1
		501 p1 ack 1
		21000 h fault kill broker-1 effective 1
		22000 h restarted broker-1
		22000 h fault kill broker-1 ended 1
		22010 h phase quiet
		22100 p1 attempt 2
		22101 p1 unknown 2
		70000 h phase quiet-end`
	const flood = "+ 1000 h flood"
	servesAt := func(ms int) []string {
		return []string{
			fmt.Sprint("+ ", ms-1000, " p1 attempt 2"), fmt.Sprint("+ ", ms-999, " p1 unknown 2"),
			fmt.Sprint("+ ", ms, " p1 attempt 2"), fmt.Sprint("+ ", ms+1, " p1 ack 2"),
		}
	}
	for name, c := range map[string]struct {
		edits           []string
		simulated       bool
		notReady, stall int64
	}{
		"it loads before it is ready": {edits: append(servesAt(49000), flood, "+ 48900 h ready broker-1")},
		"it loads after it is ready":  {edits: append(servesAt(49000), flood, "+ 22050 h ready broker-1")},
		"it is ready too late":        {edits: append(servesAt(56000), flood, "+ 55900 h ready broker-1"), notReady: 1, stall: 1},
		"it stalls after it is ready": {edits: append(servesAt(56000), flood, "+ 22050 h ready broker-1"), stall: 1},
		"there was no flood":          {edits: append(servesAt(49000), "+ 48900 h ready broker-1"), notReady: 1, stall: 1},
		"time is simulated":           {edits: append(servesAt(49000), flood, "+ 48900 h ready broker-1"), simulated: true, notReady: 1, stall: 1},
	} {
		cfg := testConfig()
		cfg.Exact, cfg.Recovery, cfg.Available = c.simulated, 9e9, true
		v := verdictOf(t, cfg, restarted.edit(t, c.edits...).events(t))
		if v.property(t, ComesBack).Total != c.notReady || v.property(t, ProducerProgress).Total != c.stall {
			t.Errorf("%s:\n%s", name, explain(v))
		}
	}
}
