package client

import "pestle/broker/step"

const (
	// maxSpareOperations bounds the memory of the spare operations to about 0.5 MB.
	maxSpareOperations = 1024
	// More than idleSpareOperations are kept only for spareLifetime.
	idleSpareOperations = 16
	spareLifetime       = 250 * step.Millisecond
)

// spareOperations holds the operations of answered publishes for reuse. An operation is the
// largest allocation of a small publish. A node without connections has none.
type spareOperations struct {
	list  []*operation
	timer step.Deadline
}

// take returns a zero operation.
func (s *spareOperations) take() (op *operation) {
	last := len(s.list) - 1
	if last < 0 {
		return new(operation)
	}
	op, s.list[last] = s.list[last], nil
	s.list = s.list[:last]
	return op
}

// put keeps an operation that is no longer in use.
func (s *spareOperations) put(op *operation, loop *step.Loop) {
	if len(s.list) < maxSpareOperations {
		*op = operation{}
		s.list = append(s.list, op)
	}
	if len(s.list) > idleSpareOperations && !s.timer.IsSet() {
		loop.Deadlines.After(&s.timer, loop.Now, spareLifetime, s)
	}
}

// Expire releases the operations of a burst.
func (s *spareOperations) Expire(step.Time, *step.Effects) { s.list = nil }

// release releases all spare operations at once.
func (s *spareOperations) release(loop *step.Loop) {
	loop.Deadlines.Cancel(&s.timer)
	s.list = nil
}
