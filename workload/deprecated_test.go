package workload

import "testing"

func TestDeprecatedNSQFunctionsClassifyErrorFrames(t *testing.T) {
	for _, c := range []struct {
		frame      string
		outcome    EventKind
		leaderless bool
	}{
		{"E_BAD_TOPIC PUB topic name is not valid", EvFail, false},
		{"E_PUB_FAILED READ_ONLY_DEGRADED no majority", EvFail, true},
		{"E_PUB_FAILED QUORUM_LOST while storing", EvUnknown, true},
		{"E_PUB_FAILED disk full", EvUnknown, false},
		{"", EvUnknown, false},
	} {
		if outcome, leaderless := NSQOutcome(c.frame), NSQLeaderless(c.frame); outcome != c.outcome || leaderless != c.leaderless {
			t.Errorf("%q: got %v and %v, want %v and %v", c.frame, outcome, leaderless, c.outcome, c.leaderless)
		}
	}
}

func TestDeprecatedRangeIncludesBothEnds(t *testing.T) {
	set := Ranges{Range{From: 2, To: 4}.Pair()}
	if set.Has(1) || !set.Has(2) || !set.Has(4) || set.Has(5) {
		t.Errorf("%v is not the counters 2 to 4", set)
	}
}
