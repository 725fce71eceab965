package checker

import "testing"

func TestTheOrderOfARedeliveryCountsOnlyOnItsOwnConnection(t *testing.T) {
	const overtaken = held + "150 o1 disconnected target=broker-1; 160 o1 connected target=broker-1;" +
		"200 p1 attempt 2; 201 p1 ack 2; 202 o1 consume p1-2 @2 target=broker-1;" +
		"500 o1 consume p1-1 @1 attempts=2 target=broker-1;"
	const reconnects = "400 o1 disconnected target=broker-1; 501 o1 connected target=broker-1;"
	cfg := hazardConfig(1)
	cfg.Order = OrderPartition
	for lines, want := range map[string]int64{overtaken: 1, overtaken + reconnects: 0} {
		if got := hazardVerdict(t, cfg, lines).property(t, MessageOrdering).Total; got != want {
			t.Errorf("%s: %d violations, want %d", lines, got, want)
		}
	}
}
