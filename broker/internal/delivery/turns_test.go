package delivery

import (
	"slices"
	"testing"
)

func (q *turnQueue) list() (all []*Consumer) {
	for cn := q.first; cn != nil; cn = cn.behind {
		all = append(all, cn)
	}
	return all
}

func TestSharedCreditThatReturnsInAFixedOrderStillTakesTurns(t *testing.T) {
	var q turnQueue
	consumers := []*Consumer{{Shares: true}, {Shares: true}, {Shares: true}}
	var served []int
	for range 6 {
		for _, cn := range consumers {
			q.add(cn)
		}
		served = append(served, slices.Index(consumers, q.first))
		q.serve(q.first)
		for _, cn := range q.list() {
			q.remove(cn)
		}
	}
	if want := []int{0, 1, 2, 0, 1, 2}; !slices.Equal(served, want) || q.first != nil || q.last != nil {
		t.Errorf("the messages went to %v, want %v and an empty queue", served, want)
	}
}

func TestAConsumerWithItsOwnCreditReturnsToTheEnd(t *testing.T) {
	var q turnQueue
	served, idle := &Consumer{}, &Consumer{}
	q.serve(served)
	q.add(idle)
	if !slices.Equal(q.list(), []*Consumer{served, idle}) {
		t.Error("the consumer has passed one that was ready before it")
	}
}
