package step

import "fmt"

// All yields the pending deadlines, in no particular order.
func (s *Deadlines) All(yield func(*Deadline) bool) {
	for _, first := range s.heap.list {
		for d := first; d != nil; d = d.next {
			if !yield(d) {
				return
			}
		}
	}
}

// Distinct returns the number of pending deadlines, counting each queue of equal timeouts as
// one.
func (s *Deadlines) Distinct() int { return s.heap.Len() }

// Miscounted checks that the table of queues has no entry without a queue. It describes the
// mismatch, or returns "" if there is none.
func (s *Deadlines) Miscounted() string {
	queues := 0
	for d := range s.All {
		if d.length != 0 && d.next == nil && s.last[d.length] == d {
			queues++
		}
	}
	if queues != len(s.last) {
		return fmt.Sprintf("there are %d queues of timers, but their table has %d entries", queues, len(s.last))
	}
	return ""
}
