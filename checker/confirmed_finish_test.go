package checker

import "testing"

func TestConfirmedFinish(t *testing.T) {
	const confirmedBeforeKill script = `
		0 h ready broker-1
		1 h phase chaos
		100 p1 attempt 1
		101 p1 ack 1
		110 o1 consume p1-1 @1 defer=5
		120 o1 finish-confirmed p1-1 @1
		130 h fault kill broker-1 effective 1
		300 h fault kill broker-1 ended 1
		400 h ready broker-1`
	const again = "+ 500 o1 consume p1-1 @1 attempts=2 defer=10"
	for _, test := range []struct {
		name, want string
		edits      []string
	}{
		{"no redelivery", "pass", nil},
		{ConfirmedFinish, causeRedeliveredAfterConfirmation, []string{again}},
		{"a request from before the confirmation", "pass", []string{"+ 500 o1 consume p1-1 @1 attempts=2 defer=385"}},
		{"a request at an unknown time", "pass", []string{"+ 500 o1 consume p1-1 @1 attempts=2"}},
		{"another stored copy", "pass", []string{"+ 50 p1 attempt 1", "+ 60 p1 unknown 1", "+ 500 o1 consume p1-1 @2 defer=10"}},
		{"no confirmation", "not-applicable", []string{again, "- 120 o1 finish-confirmed p1-1 @1"}},
		{"a network fault of the only broker", causeRedeliveredAfterConfirmation, []string{again, "+ 450 h fault latency broker-1 effective 2"}},
		{"a partition long after the confirmation", causeRedeliveredAfterConfirmation, []string{"+ 60000 h fault partition broker-1 effective 2 peer=broker-2", "+ 60500 o1 consume p1-1 @1 attempts=2 defer=10"}},
		{"a long partition since the confirmation", "inconclusive", []string{"+ 450 h fault partition broker-1 effective 2 peer=broker-2", "+ 60500 o1 consume p1-1 @1 attempts=2 defer=10"}},
		{"a partitioned former leader", "inconclusive", []string{again, "+ 450 h fault partition broker-1 effective 2 peer=broker-2"}},
	} {
		if got := outcomeOf(t, ConfirmedFinish, test.name, confirmedBeforeKill.edit(t, test.edits...)); got != test.want {
			t.Errorf("%s: got %s, want %s", test.name, got, test.want)
		}
	}
}
