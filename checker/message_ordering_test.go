package checker

import (
	"fmt"
	"testing"
)

// The message timeout is 1 s. Consumer o1 touches a message whose connection has closed.
func TestTouchMayBeLostWithItsConnection(t *testing.T) {
	cfg := testConfig()
	cfg.MsgTimeout = 1e9
	for redelivered, want := range map[int]int64{6800: 1, 7310: 0} {
		events := clean.edit(t,
			"+ 6300 p1 attempt 70", "+ 6301 p1 ack 70", "+ 6302 s1 consume p1-70 @50", "+ 6302 o1 consume p1-70 @50",
			"+ 6304 p1 attempt 71", "+ 6305 p1 ack 71", "+ 6306 s1 consume p1-71 @51", "+ 6310 o1 disconnected", "+ 6360 o1 connected",
			"+ 6362 o1 consume p1-71 @51", "+ 6790 o1 touch p1-70 @50", fmt.Sprintf("+ %d o1 consume p1-70 @50 attempts=2", redelivered),
		).events(t)
		if p := verdictOf(t, cfg, events).property(t, MessageOrdering); p.Total != want {
			t.Errorf("redelivered at %d ms: %d violations, want %d: %v", redelivered, p.Total, want, p.Violations)
		}
	}
}

// broker-2 is restarted at 1 s. At 20 s, a message arrives after one that was sent later.
func TestARejoiningBrokerExcusesOnlyMarkedRedeliveries(t *testing.T) {
	for name, c := range map[string]struct {
		readyAt, attempts int
		served            string // the broker to which the consumer was connected at first
		revives           bool
		want              int64
	}{
		"marked, while the broker rejoins":   {readyAt: 20100, attempts: 2, served: "broker-2", revives: true},
		"not marked":                         {readyAt: 20100, attempts: 1, served: "broker-2", revives: true, want: 1},
		"long after the broker was ready":    {readyAt: 2000, attempts: 2, served: "broker-2", revives: true, want: 1},
		"the broker had no consumer":         {readyAt: 20100, attempts: 2, served: "broker-1", revives: true, want: 1},
		"a system that revives no consumers": {readyAt: 20100, attempts: 2, served: "broker-2", want: 1},
	} {
		cfg := testConfig()
		cfg.Available = false
		cfg.RevivesConsumers = c.revives
		events := script(fmt.Sprintf(`
			0 h ready broker-1
			0 h ready broker-2
			10 o1 connected target=%s
			100 h fault kill broker-2 effective 1
			1000 h restarted broker-2
			1001 h fault kill broker-2 ended 1
			%d h ready broker-2
			20000 p1 attempt 1
			20001 p1 ack 1
			20002 p1 attempt 2
			20003 p1 ack 2
			20004 o1 consume p1-2 @2 target=broker-1
			20010 o1 consume p1-1 @1 attempts=%d target=broker-1`, c.served, c.readyAt, c.attempts)).events(t)
		if got := verdictOf(t, cfg, events).property(t, MessageOrdering).Total; got != c.want {
			t.Errorf("%s: %d violations, want %d", name, got, c.want)
		}
	}
}

// At 20 s, a message arrives after one that was sent later.
func TestAStarvedBrokerExcusesOnlyMarkedRedeliveries(t *testing.T) {
	for name, c := range map[string]struct {
		starvedAt, attempts int
		want                int64
	}{
		"marked, after the broker was starved": {starvedAt: 21000, attempts: 2},
		"not marked":                           {starvedAt: 21000, attempts: 1, want: 1},
		"starved before the send":              {starvedAt: 10000, attempts: 2, want: 1},
	} {
		events := script(fmt.Sprintf(`
			0 h ready broker-1
			10 o1 connected target=broker-1
			20000 p1 attempt 1
			20001 p1 ack 1
			20002 p1 attempt 2
			20003 p1 ack 2
			21500 o1 consume p1-2 @2 target=broker-1
			21600 o1 consume p1-1 @1 attempts=%d target=broker-1`, c.attempts),
		).edit(t, fmt.Sprintf("+ %d h starved broker-1 defer=500", c.starvedAt)).events(t)
		if got := verdictOf(t, testConfig(), events).property(t, MessageOrdering).Total; got != c.want {
			t.Errorf("%s: %d violations, want %d", name, got, c.want)
		}
	}
}

func TestAMessageThatIsDeliveredBeforeItsAckCountsForOrder(t *testing.T) {
	const lateAcks script = `
		100 p1 attempt 1
		101 o1 consume p1-1 @1
		900 p1 ack 1
		1000 h fault pause broker-1 effective 1
		1100 h fault pause broker-1 ended 1
		1200 p1 attempt 2
		1201 o1 consume p1-2 @2
		1900 p1 ack 2`
	if p := verdictOf(t, testConfig(), lateAcks.events(t)).property(t, MessageOrdering); p.Status != Pass {
		t.Errorf("%s: %s", p.Status, p.Reason)
	}
	neverAcked := lateAcks.edit(t, "- 900 p1 ack 1")
	if p := verdictOf(t, testConfig(), neverAcked.events(t)).property(t, MessageOrdering); p.Status != Inconclusive {
		t.Errorf("without the first ack: %s", p.Status)
	}
	overtaken := lateAcks.edit(t, "+ 2000 p1 attempt 3", "+ 2001 p1 ack 3", "+ 2002 p1 attempt 4",
		"+ 2003 o1 consume p1-4 @4", "+ 2004 o1 consume p1-3 @3", "+ 2900 p1 ack 4")
	if p := verdictOf(t, testConfig(), overtaken.events(t)).property(t, MessageOrdering); p.Total != 1 {
		t.Errorf("a message that overtakes an acked one before its own ack gives %d violations", p.Total)
	}
}

// A broker may deliver to a consumer's dead connection and to its new one in turn.
func TestAHalfOpenConnectionExcusesOnlyTheMessagesOfItsTime(t *testing.T) {
	const (
		halfOpen  = "1500 h fault half-open consumer-ordered-1 effective 5 peer=broker-1; 1900 h fault half-open consumer-ordered-1 ended 5;"
		reset     = "1500 h fault reset consumer-ordered-1 effective 5 peer=broker-1; 1501 h fault reset consumer-ordered-1 ended 5;"
		overtaken = deliveredAtOnce + `1600 p1 attempt 2; 1601 p1 ack 2; 1700 p1 attempt 3; 1701 p1 ack 3;
			1702 o1 consume p1-3 @3 target=broker-1; 3500 o1 consume p1-2 @2 target=broker-1;`
	)
	for faults, want := range map[string]int64{halfOpen + killOne: 0, halfOpen: 0, killOne: 1, reset + killOne: 1} {
		if got := hazardVerdict(t, hazardConfig(1), overtaken+faults).property(t, MessageOrdering).Total; got != want {
			t.Errorf("%s: %d violations, want %d", faults, got, want)
		}
	}
	const later = deliveredAtOnce + `9000 p1 attempt 2; 9001 p1 ack 2; 9100 p1 attempt 3; 9101 p1 ack 3;
		9102 o1 consume p1-3 @3 target=broker-1; 9200 o1 consume p1-2 @2 target=broker-1;`
	if got := hazardVerdict(t, hazardConfig(1), later+halfOpen).property(t, MessageOrdering).Total; got != 1 {
		t.Errorf("long after the fault: %d violations, want 1", got)
	}
}
