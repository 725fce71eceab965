package checker

import "testing"

// Consumer o1 receives at broker-3 what broker-2 leads, and gets a message twice.
func TestRelayedRedeliveryNeedsACauseOnItsPath(t *testing.T) {
	for _, test := range []struct {
		name  string
		edits []string
		total int64
	}{
		{"no cause", nil, 1},
		{"the leader changes", []string{"+ 6420 h leads broker-1 size=1"}, 0},
		{"the leader changed earlier", []string{"+ 6300 h leads broker-1 size=1"}, 1},
		{"the leader changes just before a prompt delivery", []string{"+ 6405 h leads broker-1 size=1"}, 1},
		{"the leader changes while the delivery is unread", []string{"+ 6200 o1 deaf defer=209", "+ 6405 h leads broker-1 size=1"}, 0},
		{"the leader changed before the unread message was sent", []string{"+ 6200 o1 deaf defer=209", "+ 6300 h leads broker-1 size=1"}, 1},
		{"the leader is paused", []string{"+ 6420 h fault pause broker-2 effective 9", "+ 6430 h fault pause broker-2 ended 9"}, 0},
		{"the consumer's broker is paused", []string{"+ 6420 h fault pause broker-3 effective 9", "+ 6430 h fault pause broker-3 ended 9"}, 0},
		{"the third broker is paused", []string{"+ 6420 h fault pause broker-1 effective 9", "+ 6430 h fault pause broker-1 ended 9"}, 1},
	} {
		edits := append([]string{
			"+ 20 h leads broker-1 size=1", "+ 500 h leads broker-2 size=1",
			"+ 6400 p1 attempt 60", "+ 6401 p1 ack 60", "+ 6402 s1 consume p1-60 @60",
			"+ 6410 o1 consume p1-60 @60 target=broker-3", "+ 6411 o1 finish p1-60 @60 target=broker-3",
			"+ 6440 o1 consume p1-60 @60 target=broker-3 attempts=2",
		}, test.edits...)
		if p := verdictOf(t, testConfig(), inCluster(t, edits...)).property(t, DeliveryGuarantee); p.Total != test.total {
			t.Errorf("%s: %d violations, want %d: %v", test.name, p.Total, test.total, p.Violations)
		}
	}
}

func TestElectionDoesNotExcuseAForgottenFinish(t *testing.T) {
	events := inCluster(t, "+ 20 h leads broker-1 size=1", "+ 500 h leads broker-2 size=1", forgotten)
	if p := verdictOf(t, testConfig(), events).property(t, AckFinality); p.Total != 1 {
		t.Errorf("%d violations, want 1: %v", p.Total, p.Violations)
	}
}

// Consumer s1 gets a message from the new leader, broker-2, and then a stale copy from the
// paused broker-1. It finishes that copy, and the message returns much later.
func TestFinishSentToAFormerLeaderIsNotDurable(t *testing.T) {
	for _, test := range []struct {
		name  string
		edits []string
		total int64
	}{
		{"the new leader's delivery has no answer", []string{"+ 2100 s1 consume p1-60 @60 target=broker-2", "+ 2100 s1 forgot p1-60 @60 target=broker-2"}, 0},
		{"there is no other delivery", nil, 1},
	} {
		edits := append([]string{
			"+ 2000 p1 attempt 60", "+ 2001 p1 ack 60", "+ 2002 o1 consume p1-60 @60", "+ 2003 o1 finish p1-60 @60",
			"+ 2010 h fault pause broker-1 effective 9", "+ 2150 h fault pause broker-1 ended 9",
			"+ 2151 s1 consume p1-60 @60 target=broker-1", "+ 2152 s1 finish p1-60 @60 target=broker-1",
			"+ 6900 s1 consume p1-60 @60 target=broker-2 attempts=2",
		}, test.edits...)
		if p := verdictOf(t, testConfig(), inCluster(t, edits...)).property(t, AckFinality); p.Total != test.total {
			t.Errorf("%s: %d violations, want %d: %v", test.name, p.Total, test.total, p.Violations)
		}
	}
}
