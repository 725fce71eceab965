package flow

import (
	"container/heap"
	"iter"
	"slices"
)

// Queue holds items in lanes, and serves the lanes so that each gets the same number of bytes. It is a
// start-time fair queue: a lane that asks for less than its share goes first. The zero value is empty.
type Queue[T comparable] struct {
	byKey   map[uint64]*Lane[T]
	order   lanes[T]
	clock   int64  // Value of Lane.served of the lane that had the last turn.
	arrival uint64 // Number of lanes that were opened or served, which breaks ties.
	items   int
	unused  *Lane[T] // A closed lane, kept so that a queue that is mostly empty allocates nothing.
}

// Lane holds the items of one key, oldest first.
type Lane[T comparable] struct {
	// Marked is for the queue's user. It is cleared when the lane becomes empty.
	Marked bool

	key    uint64
	items  []T
	served int64 // Bytes that the lane has got, counted from the queue's clock at its opening.
	turn   uint64
}

// Len returns the number of items in all lanes.
func (q *Queue[T]) Len() int { return q.items }

// Has reports whether the lane of a key has items.
func (q *Queue[T]) Has(key uint64) bool {
	l := q.byKey[key]
	return l != nil && len(l.items) > 0
}

// Open returns the number of open lanes, some of which may be empty.
func (q *Queue[T]) Open() int { return len(q.order) }

// First returns the oldest item in the lane of a key, or false if it has none.
func (q *Queue[T]) First(key uint64) (item T, ok bool) {
	if !q.Has(key) {
		return item, false
	}
	return q.byKey[key].First(), true
}

// Push appends an item to the lane of a key.
func (q *Queue[T]) Push(key uint64, item T) {
	l := q.byKey[key]
	if l == nil {
		l = q.open(key)
	}
	l.items = append(l.items, item)
	q.items++
}

func (q *Queue[T]) open(key uint64) *Lane[T] {
	l := q.unused
	q.unused = nil
	if l == nil {
		l = &Lane[T]{}
	}
	if q.byKey == nil {
		q.byKey = map[uint64]*Lane[T]{}
	}
	q.arrival++
	l.key = key
	l.served = q.clock - 1 // A new lane goes before those that are due.
	l.turn = q.arrival
	q.byKey[key] = l
	heap.Push(&q.order, l)
	return l
}

// Next returns the lane whose turn it is. The queue must not be empty. An empty lane stays open until its
// turn, so that a lane cannot gain by sending one large item at a time.
func (q *Queue[T]) Next() *Lane[T] {
	for len(q.order[0].items) == 0 {
		q.closeFirst()
	}
	return q.order[0]
}

// closeFirst closes the empty lane whose turn it is. The clock passes that turn, because the lane could
// otherwise open again as if it had got nothing.
func (q *Queue[T]) closeFirst() {
	q.unused = q.order[0]
	q.clock = max(q.clock, q.unused.served)
	delete(q.byKey, q.unused.key)
	heap.Pop(&q.order)
}

// Charge records that the lane that Next has returned gets some bytes. Call it before the queue changes.
func (q *Queue[T]) Charge(bytes int) {
	l := q.order[0]
	q.clock = max(q.clock, l.served)
	q.arrival++
	l.served += int64(bytes)
	l.turn = q.arrival
	heap.Fix(&q.order, 0)
}

// Shift removes the first item of a lane.
func (q *Queue[T]) Shift(l *Lane[T]) {
	clear(l.items[:1])
	if len(l.items) == 1 {
		l.items = l.items[:0]
	} else {
		l.items = l.items[1:]
	}
	q.removed(l, 1)
}

// Remove removes an item from the lane of a key, and reports whether it was there.
func (q *Queue[T]) Remove(key uint64, item T) bool {
	l := q.byKey[key]
	if l == nil {
		return false
	}
	switch i := slices.Index(l.items, item); {
	case i < 0:
		return false
	case i == 0:
		q.Shift(l)
	default:
		l.items = slices.Delete(l.items, i, i+1)
		q.removed(l, 1)
	}
	return true
}

// Prune removes the selected items among the first n of a lane, in time proportional to n.
func (q *Queue[T]) Prune(l *Lane[T], n int, selected func(T) bool) {
	gap := n
	for _, item := range slices.Backward(l.items[:n]) {
		if !selected(item) {
			gap--
			l.items[gap] = item
		}
	}
	clear(l.items[:gap])
	l.items = l.items[gap:]
	q.removed(l, gap)
}

// Discard removes all items from the lane of a key.
func (q *Queue[T]) Discard(key uint64) {
	if l := q.byKey[key]; l != nil {
		n := len(l.items)
		l.items = nil
		q.removed(l, n)
	}
}

func (q *Queue[T]) removed(l *Lane[T], n int) {
	l.Marked = l.Marked && len(l.items) > 0
	q.items -= n
	for q.items == 0 && len(q.order) > 0 {
		q.closeFirst()
	}
}

// Lanes returns the open lanes, some of which may be empty.
func (q *Queue[T]) Lanes() []*Lane[T] { return slices.Clone(q.order) }

// All yields every item. The queue must not change meanwhile.
func (q *Queue[T]) All() iter.Seq[T] {
	return func(yield func(T) bool) {
		for _, l := range q.order {
			for _, item := range l.items {
				if !yield(item) {
					return
				}
			}
		}
	}
}

// Len returns the number of the lane's items.
func (l *Lane[T]) Len() int { return len(l.items) }

// First returns the oldest item. The lane must not be empty.
func (l *Lane[T]) First() T { return l.items[0] }

// At returns the item that has i older ones before it.
func (l *Lane[T]) At(i int) T { return l.items[i] }

// lanes is a heap with the lane that has got the fewest bytes at its top.
type lanes[T comparable] []*Lane[T]

func (h *lanes[T]) Len() int { return len(*h) }

func (h *lanes[T]) Less(i, j int) bool {
	a, b := (*h)[i], (*h)[j]
	return a.served < b.served || a.served == b.served && a.turn < b.turn
}

func (h *lanes[T]) Swap(i, j int) { (*h)[i], (*h)[j] = (*h)[j], (*h)[i] }

func (h *lanes[T]) Push(x any) {
	l, _ := x.(*Lane[T])
	*h = append(*h, l)
}

func (h *lanes[T]) Pop() any {
	last := len(*h) - 1
	l := (*h)[last]
	*h = slices.Delete(*h, last, last+1)
	return l
}
