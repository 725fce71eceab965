// Package schedule is the simulator's event queue, ordered by virtual time.
//
// The queue only orders events; the receiving actor interprets them. Simultaneous events
// are ordered by a keyed hash of their content, not by insertion order. The same key
// therefore gives the same order, another key explores another order, and adding an event
// does not change the relative order of two others. Identical events keep their insertion
// order.
//
//	q := schedule.New(noise)
//	q.Add(schedule.Event{At: 2_000_000, To: broker, Kind: timer})
//	q.Add(schedule.Event{At: 1_000_000, To: network, Kind: arrival, A: conn})
//	for e, ok := q.Take(deadline); ok; e, ok = q.Take(deadline) {
//		world.step(e) // the network's event comes first
//	}
//
// Events cannot be cancelled. Instead, the receiver recognizes a stale event by its Life or
// payload and ignores it.
//
//det:ring0
package schedule

import "pestle/history/random"

// Actor identifies the receiver of an event.
type Actor uint32

// Event is a scheduled event. The receiver defines the meaning of the fields Kind, Life, A
// and B. Life usually counts the receiver's restarts, so that it can ignore events from
// before a restart.
type Event struct {
	At   int64 // virtual time in ns
	To   Actor
	Kind uint8
	Life uint32
	A, B uint64

	tie uint64
	seq uint64
}

func (e *Event) before(o *Event) bool {
	if e.At != o.At {
		return e.At < o.At
	}
	if e.tie != o.tie {
		return e.tie < o.tie
	}
	return e.seq < o.seq
}

// Queue holds the pending events in a 4-ary heap, which keeps a node's children adjacent in
// memory.
type Queue struct {
	heap []Event
	key  uint64
	seq  uint64
	now  int64 // current virtual time; see Now
}

// New returns an empty queue at time 0. The key determines the order of simultaneous
// events.
func New(key uint64) *Queue { return &Queue{key: key} }

// Len returns the number of pending events.
func (q *Queue) Len() int { return len(q.heap) }

// Now returns the current virtual time: that of the last event taken, or the deadline of a
// later Take that found no event. No event can be scheduled before it.
func (q *Queue) Now() int64 { return q.now }

const arity = 4

// Add schedules an event. An event in the past is moved to the current time.
func (q *Queue) Add(e Event) {
	e.At = max(e.At, q.now)
	e.tie = random.Mix(random.Mix(random.Mix(q.key^uint64(e.To)<<40^uint64(e.Life)<<8^uint64(e.Kind))^e.A) ^ e.B)
	q.seq++
	e.seq = q.seq
	q.heap = append(q.heap, e)
	h, i := q.heap, len(q.heap)-1
	for i > 0 {
		parent := (i - 1) / arity
		if !e.before(&h[parent]) {
			break
		}
		h[i] = h[parent]
		i = parent
	}
	h[i] = e
}

// Take removes and returns the next event that is due by the given time. If there is none,
// it advances the current time to that limit and returns false.
func (q *Queue) Take(until int64) (Event, bool) {
	if len(q.heap) == 0 || q.heap[0].At > until {
		q.now = max(q.now, until)
		return Event{}, false
	}
	first := q.heap[0]
	last := len(q.heap) - 1
	e := q.heap[last]
	q.heap = q.heap[:last]
	if last > 0 {
		q.siftDown(e)
	}
	q.now = first.At
	return first, true
}

// siftDown puts e in the place of the removed root and restores the heap order.
func (q *Queue) siftDown(e Event) {
	h, i := q.heap, 0
	for {
		child := arity*i + 1
		if child >= len(h) {
			break
		}
		least := child
		for c := child + 1; c < min(child+arity, len(h)); c++ {
			if h[c].before(&h[least]) {
				least = c
			}
		}
		if !h[least].before(&e) {
			break
		}
		h[i] = h[least]
		i = least
	}
	h[i] = e
}

// Has reports whether any event is pending for an actor.
func (q *Queue) Has(to Actor) bool {
	for i := range q.heap {
		if q.heap[i].To == to {
			return true
		}
	}
	return false
}
