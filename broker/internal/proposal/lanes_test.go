package proposal

import (
	"slices"
	"testing"

	"pestle/broker/state"
	"pestle/broker/step"
)

func TestPublishLeavesItsLaneWithItsLastWaiter(t *testing.T) {
	waiters := []*testWaiter{{body: []byte("a")}, {body: []byte("b")}}
	p := publishOf(state.Level2, waiters)
	list := List{Gathering: map[uint32]*Proposal{p.Partition: p}}
	list.Enqueue(p, 1)
	for i, w := range waiters {
		if !list.Withdraw(w, nil) {
			t.Errorf("publish %d may still enter a log", i)
		}
		if got, want := list.InLanes(), len(waiters)-1-i; got != want {
			t.Errorf("without publish %d the lanes hold %d proposals, want %d", i, got, want)
		}
	}
	if wrong := list.Miscounted(1 << 10); wrong != "" {
		t.Error(wrong)
	}
}

func TestCancelledClaimIsNotGranted(t *testing.T) {
	var list List
	var granted []int
	claims := make([]Claim, 3)
	for i := range claims {
		claims[i] = Claim{Size: 100, Granted: func(*step.Effects) { granted = append(granted, i) }}
		list.EnqueueClaim(&claims[i], 1)
	}
	list.CancelClaim(&claims[1])
	list.CancelClaim(&claims[1])
	for list.InLanes() > 0 {
		list.AdmitNext(nil)
	}
	if want := []int{0, 2}; !slices.Equal(granted, want) {
		t.Errorf("the claims %v are granted, want %v", granted, want)
	}
	for i := range claims {
		if claims[i].IsWaiting() {
			t.Errorf("claim %d still waits", i)
		}
	}
}

func TestShedIsStrictOnlyWithALaneThatHasLostAPublish(t *testing.T) {
	const before, strictBefore = 10, 20
	var list List
	for topic, times := range [][]int64{{5, 15, 25}, {16, 26}} {
		for _, at := range times {
			list.Enqueue(&Proposal{Queued: at}, uint32(topic))
		}
	}
	list.EnqueueClaim(&Claim{}, 0)
	var refused []int64
	list.Shed(before, strictBefore, func(p *Proposal) bool {
		refused = append(refused, p.Queued)
		return true
	})
	if want := []int64{5, 15}; !slices.Equal(refused, want) {
		t.Errorf("the publishes from the times %v are refused, want %v", refused, want)
	}
	if got := list.InLanes(); got != 4 {
		t.Errorf("%d publishes and claims are left, want 4", got)
	}
}
