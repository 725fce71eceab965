package client

import "slices"

// maxSpareOperations bounds the memory of the spare operations to about 0.5 MB.
const maxSpareOperations = 1024

// spareOperations holds the operations of answered publishes for reuse. An operation is the
// largest allocation of a small publish. A node without connections has none.
type spareOperations struct {
	list     []*operation
	answered int // publishes since the node last had none in progress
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

// put keeps an operation that is no longer in use. If it was the last one in progress, put drops
// the spare operations that this burst of publishes has not needed.
func (s *spareOperations) put(op *operation, last bool) {
	if len(s.list) < maxSpareOperations {
		*op = operation{}
		s.list = append(s.list, op)
	}
	if s.answered++; last {
		s.list, s.answered = slices.Delete(s.list, min(s.answered, len(s.list)), len(s.list)), 0
	}
}
