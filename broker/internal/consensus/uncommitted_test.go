package consensus

import "testing"

func TestProposersPassTheLimitInTurn(t *testing.T) {
	var l line
	for i, x := range []struct {
		node          uint64
		hasRoom, want bool
	}{
		{1, true, true},
		{1, false, false}, {2, false, false},
		{2, true, false}, {3, true, false}, {1, true, true},
		{1, true, false}, {2, true, true}, {3, true, true}, {1, true, true},
		{2, true, true},
	} {
		if got := l.pass(1, x.node, x.hasRoom); got != x.want {
			t.Fatalf("step %d: node %d passes: %t, want %t", i+1, x.node, got, x.want)
		}
	}
}

func TestAProposerThatStopsAskingLosesItsPlace(t *testing.T) {
	var l line
	l.pass(1, 1, false)
	l.pass(2, 1, false)
	l.beginRound()
	if l.pass(2, 1, true) {
		t.Error("the second proposer has passed the first")
	}
	if !l.endRound() || !l.pass(2, 1, true) {
		t.Error("the second proposer still waits for one that is gone")
	}
}
