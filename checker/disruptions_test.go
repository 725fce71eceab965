package checker

import (
	"slices"
	"testing"

	"pestle/history"
)

// A broker may keep working during a graceful stop. That does not mean that the stop fault
// had no effect.
func TestWorkDuringAGracefulStopDoesNotContradictIt(t *testing.T) {
	cfg := testConfig()
	cfg.FaultKinds = []string{"stop"}
	v := verdictOf(t, cfg, clean.edit(t, "+ 6010 h fault stop broker-1 effective 9",
		"+ 7050 p1 attempt 70", "+ 7051 p1 ack 70", "+ 7052 o1 consume p1-70 @90", "+ 7052 s1 consume p1-70 @90",
		"+ 8299 h restarted broker-1", "+ 8300 h fault stop broker-1 ended 9", "+ 8301 h ready broker-1").events(t))
	if v.Status != Pass {
		t.Error(explain(v))
	}
}

// The checker searches the seconds before an anomaly for a fault that justifies it. A
// simulated clock starts at 0, so the search can reach negative times. It must find nothing
// there.
func TestNoDisruptionBeforeTimeZero(t *testing.T) {
	const late script = `
		0    h  phase boot
		10   o1 connected
		100  p1 attempt 1 defer=100
		101  p1 ack 1
		3000 o1 consume p1-1 @1`
	if v := verdictOf(t, testConfig(), late.events(t)); v.property(t, Punctual).Total != 1 {
		t.Error(explain(v))
	}
}

func TestAConsumerThatIsKeptFromAnsweringMayHaveNoRoom(t *testing.T) {
	const late script = `
		0    h  phase boot
		10   o1 connected
		100  p1 attempt 1 defer=100
		101  p1 ack 1
		150  o1 holding
		1500 o1 consume p1-1 @1`
	for more, want := range map[script]int64{"": 0, "\n300 o1 answering": 1} {
		if v := verdictOf(t, testConfig(), (late + more).events(t)); v.property(t, Punctual).Total != want {
			t.Errorf("%q: want %d violations, got\n%s", more, want, explain(v))
		}
	}
}

// A consumer records a delivery when its last byte arrives, which takes time for a large
// message.
func TestLargeMessageHasTimeForItsTransfer(t *testing.T) {
	const late script = `
		0    h  phase boot
		10   o1 connected
		100  p1 attempt 1 defer=100
		101  p1 ack 1
		1500 o1 consume p1-1 @1`
	for size, want := range map[int]int64{100: 1, 128 << 10: 1, 1 << 20: 0} {
		events := late.events(t)
		events[slices.IndexFunc(events, func(e history.Event) bool { return e.Ev == history.Consume })].Size = size
		if v := verdictOf(t, testConfig(), events); v.property(t, Punctual).Total != want {
			t.Errorf("%d bytes: want %d violations, got\n%s", size, want, explain(v))
		}
	}
}
