package checker

import (
	"fmt"
	"testing"
)

// Found by seed 96 of the scenario hazards: behind a backlog, a new message came just before an older one whose
// delay had ended a moment earlier at the consumer.
func TestOnlyAClearlyNewerMessageOvertakesADelayedOne(t *testing.T) {
	for sentAt, want := range map[int]int64{202: 0, 600: 1} {
		text := fmt.Sprintf(`
			0    h  phase boot
			10   s1 connected
			100  p1 attempt 1 defer=100
			101  p1 ack 1
			%d   p1 attempt 2
			%d   p1 ack 2
			1499 s1 consume p1-2 @2
			1500 s1 consume p1-1 @1`, sentAt, sentAt+1)
		if v := verdictOf(t, testConfig(), script(text).events(t)); v.property(t, Punctual).Total != want {
			t.Errorf("sent at %d: want %d violations, got\n%s", sentAt, want, explain(v))
		}
	}
}

// A consumer that holds two deliveries of a message answers each at the broker that it came from.
func TestARequeueAtAnotherBrokerDoesNotUndoAFinish(t *testing.T) {
	for requeuedAt, want := range map[string]int64{"broker-3": 0, "broker-2": 1} {
		events := inCluster(t, "+ 6300 p1 attempt 70", "+ 6301 p1 ack 70", "+ 6302 o1 consume p1-70 @50",
			"+ 6302 s1 consume p1-70 @50 target=broker-3", "+ 6303 s1 lost p1-70 @50",
			"+ 6310 s1 consume p1-70 @50 attempts=2 target=broker-2",
			"+ 6311 s1 requeue p1-70 @50 target="+requeuedAt, "+ 6312 s1 finish p1-70 @50 target=broker-2")
		if v := verdictOf(t, testConfig(), events); v.property(t, NoDataLoss).Total != want {
			t.Errorf("requeued at %s: want %d losses, got\n%s", requeuedAt, want, explain(v))
		}
	}
}
