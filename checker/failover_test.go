package checker

import (
	"fmt"
	"strings"
	"testing"

	"pestle/faults"
)

// sendsEvery returns a message for every 50 ms of a period. Those that a function selects get no ack, or no delivery
// before the drain.
func sendsEvery(from, to int, unacked, undelivered func(n int) bool) string {
	var lines strings.Builder
	for ms := from; ms < to; ms += 50 {
		n, deliveredAt := 100+ms/50, ms+2
		if undelivered(n) {
			deliveredAt = 29000
		}
		fmt.Fprintf(&lines, "%d p1 attempt %d;", ms, n)
		if unacked(n) {
			fmt.Fprintf(&lines, "%d p1 unknown %d; %d p1 gave-up %d;", ms+1, n, ms+2, n)
			continue
		}
		fmt.Fprintf(&lines, "%d p1 ack %d; %d o1 consume p1-%d @%d target=broker-2;", ms+1, n, deliveredAt, n, n)
	}
	return lines.String()
}

func TestAClusterMustServeEveryClientWithoutOneBroker(t *testing.T) {
	none, all := func(int) bool { return false }, func(int) bool { return true }
	third := func(n int) bool { return n%3 == 0 }
	// The bound is 10 s, and the recovery bound 4 s.
	const awaited = "2001 h failover defer=10000;"
	downUntil := func(ms int) string {
		return deliveredAtOnce + "1 o1 connected target=broker-2; 1500 h episode-began;" + strings.Replace(killOne, "3000", fmt.Sprint(ms), 1)
	}
	var starved string
	for ms := 3000; ms <= 13000; ms += 500 {
		starved += fmt.Sprintf("%d h starved broker-2 defer=500;", ms)
	}
	for _, c := range []struct {
		name, lines, violations string
		isTested                bool
	}{
		{"served at once", downUntil(4000) + awaited + sendsEvery(2050, 4000, none, none), "", true},
		{"served late", downUntil(12000) + awaited + sendsEvery(2050, 10000, all, none) + sendsEvery(10000, 12000, none, none), "", true},
		{"no ack", downUntil(15000) + awaited + sendsEvery(2050, 15000, all, none), causeNoAckWhileAvailable, true},
		{"no ack from a partition", downUntil(15000) + awaited + sendsEvery(2050, 15000, third, none), causeNoAckWhileAvailable, true},
		{"no delivery", downUntil(15000) + awaited + sendsEvery(2050, 15000, none, all), causeNoDeliveryWhileAvailable, true},
		{"no delivery from a partition", downUntil(15000) + awaited + sendsEvery(2050, 15000, none, third), causeNoDeliveryWhileAvailable, true},
		{"ended before the bound", downUntil(11000) + awaited + sendsEvery(2050, 11000, none, all), "", false},
		{"an idle producer", downUntil(15000) + awaited, "", false},
		{"a busy machine", downUntil(15000) + awaited + starved + sendsEvery(2050, 15000, all, none), "", false},
		{"a further fault", downUntil(15000) + awaited + strings.ReplaceAll(diskFull, "1000 h fault disk-full broker-1 effective 9; 1500", "3000 h fault disk-full broker-2 effective 9; 14000") +
			sendsEvery(2050, 15000, all, none), "", false},
		{"a listed outage that is served", downUntil(7000) + sendsEvery(2050, 7000, none, none), "", true},
		{"a brief listed outage", downUntil(5000) + sendsEvery(2050, 5000, none, none), "", false},
		{"a listed outage that stalls a channel", downUntil(15000) + sendsEvery(2050, 15000, none, all), "", false},
	} {
		v := hazardVerdict(t, hazardConfig(3), c.lines)
		if got := failedLiveness(v); got != c.violations {
			t.Errorf("%s: the violations are %q, want %q", c.name, got, c.violations)
		}
		if tested := testedHazards(v); strings.Contains(tested, "long-outage") != c.isTested {
			t.Errorf("%s: tested %q", c.name, tested)
		}
	}

	stalled := downUntil(15000) + awaited + sendsEvery(2050, 15000, all, none)
	if p := hazardVerdict(t, hazardConfig(3), stalled+starved).property(t, ProducerProgress); !strings.Contains(p.Reason, "waiting for CPU") {
		t.Errorf("on a busy machine, the producers are %s: %s", p.Status, p.Reason)
	}
	cfg := hazardConfig(3)
	cfg.Stalls = []faults.Stall{{After: []faults.Kind{faults.Kill}, On: faults.Broker, Delays: []string{ProducerProgress}}}
	if v := hazardVerdict(t, cfg, stalled); failedLiveness(v) != "" || strings.Contains(testedHazards(v), "long-outage") {
		t.Errorf("a known stall violates %q, and tests %q", failedLiveness(v), testedHazards(v))
	}
	if v := hazardVerdict(t, cfg, downUntil(15000)+awaited+sendsEvery(2050, 15000, none, all)); failedLiveness(v) != causeNoDeliveryWhileAvailable {
		t.Errorf("beside a known stall of the acks, a stalled channel violates %q", failedLiveness(v))
	}
}
