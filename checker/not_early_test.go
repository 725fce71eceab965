package checker

import (
	"fmt"
	"testing"
)

// TestDueTimes checks deliveries of message p2-51, which is sent at 160 ms and deferred
// until 260 ms.
func TestDueTimes(t *testing.T) {
	for _, test := range []struct {
		name  string
		edits []string
		total int64
	}{
		{"within the grain", []string{"- 265 o1 consume p2-51 @41", "+ 259 o1 consume p2-51 @41"}, 0},
		{"before it", []string{"- 265 o1 consume p2-51 @41", "+ 258 o1 consume p2-51 @41"}, 1},
		{"on both channels", []string{"- 265 o1 consume p2-51 @41", "+ 258 o1 consume p2-51 @41", "- 266 s1 consume p2-51 @41", "+ 170 s1 consume p2-51 @41"}, 2},
		{"rebuilt from a state file", []string{"- 265 o1 consume p2-51 @41", "+ 258 o1 consume p2-51 @41 attempts=0 size=0 sum="}, 0},
		{"its first delivery was lost", []string{"- 265 o1 consume p2-51 @41", "+ 258 o1 consume p2-51 @41 attempts=2"}, 1},
		{"due at its first try", []string{"- 265 o1 consume p2-51 @41", "- 162 p2 ack 51",
			"+ 170 p2 fail 51", "+ 220 p2 attempt 51 defer=100", "+ 221 p2 ack 51", "+ 265 o1 consume p2-51 @41"}, 0},
		{"a clock is wrong", []string{"+ 200 h fault clock-drift broker-1 effective 9", "- 265 o1 consume p2-51 @41", "+ 258 o1 consume p2-51 @41", "+ 270 h fault clock-drift broker-1 ended 9"}, 0},
		{"a clock was wrong meanwhile", []string{"+ 200 h fault clock-jump broker-1 effective 9", "+ 201 h fault clock-jump broker-1 ended 9", "- 265 o1 consume p2-51 @41", "+ 258 o1 consume p2-51 @41"}, 0},
		{"a clock was wrong before", []string{"+ 155 h fault clock-jump broker-1 effective 9", "+ 159 h fault clock-jump broker-1 ended 9", "- 265 o1 consume p2-51 @41", "+ 258 o1 consume p2-51 @41"}, 1},
		{"another fault excuses nothing", []string{"+ 200 h fault kill broker-1 effective 9", "+ 250 h fault kill broker-1 ended 9", "- 265 o1 consume p2-51 @41", "+ 258 o1 consume p2-51 @41"}, 1},
	} {
		v := verdictOf(t, testConfig(), clean.edit(t, test.edits...).events(t))
		if p := v.property(t, NotEarly); p.Total != test.total {
			t.Errorf("%s: %d violations, want %d\n%s", test.name, p.Total, test.total, explain(v))
		}
	}
}

// Message p1-70 is requeued at 6104 ms with a 500 ms delay, and is redelivered early, at
// 6300 ms.
func TestDelayOfARequeue(t *testing.T) {
	for _, test := range []struct {
		name  string
		edits []string
		total int64
	}{
		{"nothing else happens", nil, 1},
		{"given back without a delay", []string{"- 6104 s1 requeue p1-70 @50 defer=500", "+ 6104 s1 requeue p1-70 @50"}, 0},
		{"sent before, and long on its way", []string{"- 6103 s1 consume p1-70 @50", "+ 6103 s1 consume p1-70 @50 attempts=3"}, 0},
		{"it comes in time", []string{"- 6300 s2 consume p1-70 @50 attempts=2", "+ 6603 s2 consume p1-70 @50 attempts=2"}, 0},
		{"just too early", []string{"- 6300 s2 consume p1-70 @50 attempts=2", "+ 6602 s2 consume p1-70 @50 attempts=2"}, 1},
		{"it comes twice, and only once too early for what it was given back", []string{"+ 6310 s2 consume p1-70 @50 attempts=3"}, 1},
		{"on another channel", []string{"- 6300 s2 consume p1-70 @50 attempts=2", "+ 6300 o1 consume p1-70 @50 attempts=2", "+ 6700 s2 consume p1-70 @50 attempts=2"}, 0},
		{"another copy", []string{"- 6300 s2 consume p1-70 @50 attempts=2", "+ 6300 s2 consume p1-70 @51", "+ 6700 s2 consume p1-70 @50 attempts=2"}, 0},

		{"the holder lost its connection before", []string{"+ 6105 s1 disconnected"}, 0},
		{"it noticed after the delivery", []string{"+ 7299 s1 disconnected"}, 0},
		{"it noticed too late", []string{"+ 7301 s1 disconnected"}, 1},
		{"it had lost it before the send", []string{"+ 6099 s1 disconnected"}, 1},
		{"the other consumer lost its connection", []string{"+ 6105 s2 disconnected"}, 1},
		{"the holder began anew", []string{"+ 6105 s1 started 2"}, 0},
		{"the holder ended in order", []string{"+ 6200 s1 stopped"}, 0},
		{"the holder ended by itself", []string{"+ 6200 h exited consumer-shared-1"}, 0},
		{"a broker ended by itself", []string{"+ 6200 h exited broker-1"}, 0},
		{"a broker had ended before the send", []string{"+ 6099 h exited broker-1"}, 1},
		{"a fault on the broker since it came", []string{"+ 6105 h fault pause broker-1 effective 9", "+ 6106 h fault pause broker-1 ended 9"}, 0},
		{"a fault on the broker that lasts", []string{"+ 6050 h fault pause broker-1 effective 9", "+ 6500 h fault pause broker-1 ended 9"}, 0},
		{"a fault on the broker that was over", []string{"+ 6050 h fault pause broker-1 effective 9", "+ 6102 h fault pause broker-1 ended 9"}, 1},
		{"a fault on its link", []string{"+ 6105 h fault loss consumer-shared-1 effective 9 peer=broker-1", "+ 6106 h fault loss broker-1 ended 9"}, 0},
		{"a fault on another link", []string{"+ 6105 h fault loss consumer-shared-2 effective 9 peer=broker-1", "+ 6106 h fault loss broker-1 ended 9"}, 1},
		{"a fault on a producer", []string{"+ 6050 h fault pause producer-2 effective 9", "+ 6500 h fault pause producer-2 ended 9"}, 1},
	} {
		edits := append([]string{
			"+ 6100 p1 attempt 70", "+ 6101 p1 ack 70", "+ 6102 o1 consume p1-70 @50", "+ 6103 s1 consume p1-70 @50",
			"+ 6104 s1 requeue p1-70 @50 defer=500", "+ 6300 s2 consume p1-70 @50 attempts=2",
		}, test.edits...)
		v := verdictOf(t, testConfig(), clean.edit(t, edits...).events(t))
		if p := v.property(t, NotEarly); p.Total != test.total {
			t.Errorf("%s: %d violations, want %d\n%s", test.name, p.Total, test.total, explain(v))
		}
	}
}

// A message requeued with a delay may come back early if it may have timed out before the
// requeue reached the broker.
func TestRequeueAfterTheLease(t *testing.T) {
	for returned, total := range map[int]int64{10601: 1, 10603: 0} {
		v := verdictOf(t, testConfig(), clean.edit(t, "+ 6100 p1 attempt 70", "+ 6101 p1 ack 70", "+ 6102 o1 consume p1-70 @50",
			"+ 6102 s1 consume p1-70 @50", fmt.Sprintf("+ %d s1 requeue p1-70 @50 defer=500", returned),
			"+ 10700 s2 consume p1-70 @50 attempts=2").events(t))
		if p := v.property(t, NotEarly); p.Total != total {
			t.Errorf("given back at %d: %d violations, want %d\n%s", returned, p.Total, total, explain(v))
		}
	}
}

// A deferred message does not count as out of order or as backlog, and has no delivery
// deadline in a quiet (fault-free) window.
func TestDeferredMessagesWait(t *testing.T) {
	for name, edits := range map[string][]string{
		"it is passed by messages sent after its ack": nil,
		"it passes messages":                          {"+ 1114 p2 attempt 70 defer=1", "+ 1115 p2 ack 70", "+ 1116 o1 consume p2-70 @70", "+ 1116 s1 consume p2-70 @70"},
		"one sent in a quiet window is not consumed in it": {
			"+ 2501 p2 attempt 70 defer=4000", "+ 2502 p2 ack 70", "+ 6550 o1 consume p2-70 @70", "+ 6550 s1 consume p2-70 @70"},
		"one sent in a quiet window is consumed in it, after the recovery bound": {
			"+ 2501 p2 attempt 70 defer=2000", "+ 2502 p2 ack 70", "+ 4502 o1 consume p2-70 @70", "+ 4502 s1 consume p2-70 @70"},
		"one sent before a quiet window is no backlog": {
			"+ 1990 p2 attempt 70 defer=3900", "+ 1991 p2 ack 70", "+ 5900 o1 consume p2-70 @70", "+ 5900 s1 consume p2-70 @70"},
	} {
		v := verdictOf(t, testConfig(), clean.edit(t, edits...).events(t))
		if v.Status != Pass {
			t.Errorf("%s: %s", name, explain(v))
		}
	}
}

// A message left unanswered before a quiet (fault-free) window and redelivered late in it
// does not count as a backlog.
func TestRedeliveryIsNotABacklog(t *testing.T) {
	v := verdictOf(t, testConfig(), clean.edit(t, "- 612 s1 finish p1-2 @3", "+ 612 s1 forgot p1-2 @3",
		"+ 5950 s2 consume p1-2 @3 attempts=2").events(t))
	if p := v.property(t, ConsumerProgress); p.Status != Pass || p.Counters["windows-with-backlog"] != 0 {
		t.Errorf("%s", explain(v))
	}
}
