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
