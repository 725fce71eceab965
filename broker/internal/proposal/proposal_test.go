package proposal

import (
	"bytes"
	"slices"
	"testing"

	"pestle/broker/state"
)

type testWaiter struct {
	Waiter
	share Share
	body  []byte
}

func (w *testWaiter) Part() *Share { return &w.share }

func publishOf(level state.Level, waiters []*testWaiter) *Proposal {
	p := &Proposal{Kind: state.KindPublish, Ticket: 1}
	head := state.PublishHead(level, 1, 0)
	p.Hold(append([]byte("header"), head...), len(head))
	for _, w := range waiters {
		p.Add(w, [][]byte{w.body})
	}
	return p
}

// Publishes can be added to and withdrawn from a shared log entry in any order. The entry
// must then be the same as if only the remaining publishes had been added.
func TestWithdrawLeavesTheOtherPublishes(t *testing.T) {
	for _, level := range []state.Level{state.Level1, state.Level2} {
		var waiters []*testWaiter
		for i := range 5 {
			waiters = append(waiters, &testWaiter{body: bytes.Repeat([]byte{byte('a' + i)}, 1+3*i)})
		}
		p := publishOf(level, waiters)
		list := List{All: []*Proposal{p}}
		for round, i := range []int{0, 2, 1, 4, 0, 3, 4, 0} {
			if !list.Withdraw(waiters[i], nil) || list.Withdraw(waiters[i], nil) {
				t.Fatalf("level %d, round %d: a publish must be withdrawn exactly once", level, round)
			}
			added := &testWaiter{body: bytes.Repeat([]byte{byte('A' + round)}, 2+round)}
			p.Add(added, [][]byte{added.body})
			waiters = append(slices.Delete(waiters, i, i+1), added)
			var copies []*testWaiter
			for _, w := range waiters {
				copies = append(copies, &testWaiter{body: w.body})
			}
			if want := publishOf(level, copies); !bytes.Equal(p.Data, want.Data) || !bytes.Equal(p.Payload, want.Payload) {
				t.Fatalf("level %d, round %d: the entry is %q, want %q", level, round, p.Data, want.Data)
			}
		}
	}
}
