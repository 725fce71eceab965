package flow

import (
	"slices"
	"testing"
)

// An item of a test queue is its own size in bytes, and belongs to the lane with some key.
type sized struct {
	key   uint64
	bytes int
}

func push(q *Queue[sized], key uint64, sizes ...int) {
	for _, bytes := range sizes {
		q.Push(key, sized{key, bytes})
	}
}

func serve(q *Queue[sized]) sized {
	lane := q.Next()
	item := lane.First()
	q.Charge(item.bytes)
	q.Shift(lane)
	return item
}

func drain(q *Queue[sized]) (sizes []int) {
	for q.Len() > 0 {
		sizes = append(sizes, serve(q).bytes)
	}
	return sizes
}

func wantDrained(t *testing.T, q *Queue[sized], want ...int) {
	t.Helper()
	if got := drain(q); !slices.Equal(got, want) {
		t.Errorf("the queue yields %v, want %v", got, want)
	}
}

func TestLanesGetEqualBytesForUnequalItems(t *testing.T) {
	const largest = 5000
	var q Queue[sized]
	for key, bytes := range []int{10, 700, largest} {
		push(&q, uint64(key), slices.Repeat([]int{bytes}, 20*largest/bytes)...)
	}
	served := make([]int, 3)
	for slices.Max(served) < 18*largest {
		item := serve(&q)
		served[item.key] += item.bytes
		if slices.Max(served)-slices.Min(served) > largest {
			t.Fatalf("the lanes have got %v bytes, which differ by more than one item", served)
		}
	}
}

func TestNewLaneGoesFirst(t *testing.T) {
	var q Queue[sized]
	push(&q, 1, 100, 100, 100)
	push(&q, 2, 100, 100, 100)
	for range 3 {
		serve(&q) // The second lane is now due.
	}
	push(&q, 3, 9000)
	if item := serve(&q); item.key != 3 {
		t.Errorf("lane %d goes before the new one", item.key)
	}
}

func TestNewLaneHasNoCreditForThePast(t *testing.T) {
	var q Queue[sized]
	push(&q, 1, slices.Repeat([]int{100}, 52)...)
	for range 50 {
		serve(&q)
	}
	push(&q, 2, 101, 101, 101)
	wantDrained(t, &q, 101, 100, 101, 100, 101)
}

// A user may call Next only to see whose turn it is, as package consensus does while its window is full.
func TestLaneCannotGainByHoldingOneItemAtATime(t *testing.T) {
	const backlogged, rounds = 1000, 200
	for _, x := range []struct {
		name  string
		bytes int
		peeks bool
	}{
		{"large items", 10 * backlogged, false},
		{"small items", backlogged / 2, false},
		{"large items and a user that peeks", 10 * backlogged, true},
		{"equal items and a user that peeks", backlogged, true},
		{"small items and a user that peeks", backlogged / 2, true},
	} {
		t.Run(x.name, func(t *testing.T) {
			var q Queue[sized]
			push(&q, 0, slices.Repeat([]int{backlogged}, rounds+1)...)
			var served [2]int
			for range rounds {
				if !q.Has(1) {
					push(&q, 1, x.bytes)
				}
				item := serve(&q)
				served[item.key] += item.bytes
				if x.peeks {
					q.Next()
				}
			}
			if served[1] > served[0]+2*max(x.bytes, backlogged) {
				t.Errorf("the lane has got %d bytes, and the one with a backlog %d", served[1], served[0])
			}
		})
	}
}

func TestEmptyQueueKeepsNoLanes(t *testing.T) {
	var q Queue[sized]
	for key := range uint64(10) {
		push(&q, key, 100, 9000)
	}
	drain(&q)
	if n := len(q.Lanes()); n != 0 {
		t.Errorf("%d lanes are open", n)
	}
}

func TestRemoveKeepsTheOtherItemsInOrder(t *testing.T) {
	for _, x := range []struct {
		name  string
		item  sized
		found bool
		left  []int
	}{
		{"the first", sized{1, 10}, true, []int{20, 30}},
		{"one in the middle", sized{1, 20}, true, []int{10, 30}},
		{"the last", sized{1, 30}, true, []int{10, 20}},
		{"an unknown item", sized{1, 40}, false, []int{10, 20, 30}},
		{"an unknown lane", sized{2, 10}, false, []int{10, 20, 30}},
	} {
		t.Run(x.name, func(t *testing.T) {
			var q Queue[sized]
			push(&q, 1, 10, 20, 30)
			if found := q.Remove(x.item.key, x.item); found != x.found {
				t.Errorf("Remove returns %t", found)
			}
			wantDrained(t, &q, x.left...)
		})
	}
}

func TestDiscardEmptiesOneLane(t *testing.T) {
	var q Queue[sized]
	push(&q, 1, 10, 20)
	push(&q, 2, 30, 40)
	q.Discard(1)
	q.Discard(3)
	if q.Has(1) {
		t.Error("the discarded lane has items")
	}
	if got, want := slices.Collect(q.All()), []sized{{2, 30}, {2, 40}}; !slices.Equal(got, want) {
		t.Errorf("the queue holds %v, want %v", got, want)
	}
	wantDrained(t, &q, 30, 40)
}

func TestLaneStaysMarkedUntilItIsEmpty(t *testing.T) {
	for name, empty := range map[string]func(*Queue[sized], *Lane[sized]){
		"Shift":   func(q *Queue[sized], l *Lane[sized]) { q.Shift(l) },
		"Remove":  func(q *Queue[sized], l *Lane[sized]) { q.Remove(1, l.First()) },
		"Discard": func(q *Queue[sized], _ *Lane[sized]) { q.Discard(1) },
	} {
		t.Run(name, func(t *testing.T) {
			var q Queue[sized]
			push(&q, 1, 10, 20)
			lane := q.Next()
			lane.Marked = true
			q.Shift(lane)
			if !lane.Marked {
				t.Error("a lane with an item has lost its mark")
			}
			empty(&q, lane)
			push(&q, 1, 30)
			if q.Next().Marked {
				t.Error("the mark has outlived the lane's items")
			}
		})
	}
}
