package checker

import (
	"fmt"
	"strings"
	"testing"

	"pestle/faults"
)

// failedLiveness returns the codes of the violations that are about a deadline.
func failedLiveness(v Verdict) string {
	var codes []string
	for _, p := range v.Properties {
		if p.Total > 0 && p.Class == Liveness {
			codes = append(codes, p.Violations[0].Code)
		}
	}
	return strings.Join(codes, " ")
}

func TestAKnownStallExtendsOnlyItsDeadlinesAfterItsTrigger(t *testing.T) {
	const (
		began     = "500 h episode-began;"
		partition = "1000 h fault partition broker-1 effective 9 peer=broker-2; 1500 h fault partition broker-1 ended 9;"
		restart   = "60 h ready broker-1;" + killOne + "3000 h restarted broker-1;"
		slowAck   = "4000 h phase quiet; 4100 p1 attempt 2; 12000 p1 ack 2; 12001 o1 consume p1-2 @2; 13000 h phase quiet-end;"
	)
	// The kill ends at 3 s, the stall at 13 s, and the bound at 17 s.
	readyAt := func(ms int) string { return fmt.Sprintf("%s%s %d h ready broker-1;", deliveredAtOnce, restart, ms) }
	deliveredAt := func(ms int) string {
		return fmt.Sprintf("%s %d o1 consume p1-1 @1 target=broker-1;", settledRun, ms)
	}
	cfg := hazardConfig(3)
	cfg.Exact = true
	cfg.Stalls = []faults.Stall{{After: []faults.Kind{faults.Partition}, On: faults.Broker, Lasts: 10e9, Delays: []string{ConsumerProgress, ComesBack}}}
	for _, c := range []struct{ name, lines, want string }{
		{"a slow start", began + partition + readyAt(16900), ""},
		{"a start after the stall and the bound", began + partition + readyAt(17100), causeBrokerNotReady},
		{"a slow start without the trigger", began + readyAt(16900), causeBrokerNotReady},
		{"a trigger outside the episodes", partition + readyAt(16900), causeBrokerNotReady},
		{"a trigger on a client's link", began + strings.Replace(partition, "broker-2", "producer-1", 1) + readyAt(16900), causeBrokerNotReady},
		{"a kill in the next episode", began + partition + "1600 h episode-ended; 1700 h episode-began;" + readyAt(16900), causeBrokerNotReady},
		{"a slow delivery", began + partition + deliveredAt(16900), ""},
		{"a delivery after the stall and the bound", began + partition + deliveredAt(18000), CauseMessageStranded},
		{"a slow ack", began + partition + deliveredAtOnce + slowAck, causeNoAckInQuietWindow},
	} {
		if got := failedLiveness(hazardVerdict(t, cfg, c.lines)); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
	if o := hazardVerdict(t, cfg, began+partition+readyAt(16900)).property(t, ComesBack).Obligations; o.Extended["known-stall"] != 1 {
		t.Errorf("the obligations of a slow start are %s", o)
	}
	if p := hazardVerdict(t, cfg, began+partition+settledRun).property(t, NoDataLoss); p.Status != Fail {
		t.Errorf("a loss during a stall is %s", p.Status)
	}
}
