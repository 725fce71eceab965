// Package queue provides a multi-producer, single-consumer queue.
package queue

import "sync"

// Queue is a FIFO queue with any number of producer goroutines and one consumer. It is
// unbounded, so each user must limit how much it puts in.
type Queue[T any] struct {
	mu    sync.Mutex
	items []T
	Wake  chan struct{} // receives a token after Put, to wake the consumer

	// Notify, if it is not nil, is called after Put to wake a consumer that does not wait for
	// Wake. It must be set before the first Put.
	Notify func()
}

// New returns an empty queue.
func New[T any]() *Queue[T] { return &Queue[T]{Wake: make(chan struct{}, 1)} }

// Put appends items and wakes the consumer.
func (q *Queue[T]) Put(items ...T) {
	q.mu.Lock()
	q.items = append(q.items, items...)
	q.mu.Unlock()
	select {
	case q.Wake <- struct{}{}:
	default:
	}
	if q.Notify != nil {
		q.Notify()
	}
}

// Empty reports whether the queue has no items.
func (q *Queue[T]) Empty() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.items) == 0
}

// Take removes and returns all items. The queue reuses the memory of spare for later items.
func (q *Queue[T]) Take(spare []T) []T {
	clear(spare)
	q.mu.Lock()
	defer q.mu.Unlock()
	items := q.items
	q.items = spare[:0]
	return items
}
