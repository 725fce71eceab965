package state

import "slices"

// Work counts the events, entries, timers and loop iterations that a node has processed. It
// is a deterministic stand-in for CPU time. It is not replicated and never affects behavior.
type Work int64

// Add counts n units of work. It does nothing if w is nil.
func (w *Work) Add(n int) {
	if w != nil {
		*w += Work(n)
	}
}

// Take returns the count and resets it.
func (w *Work) Take() int64 {
	n := *w
	*w = 0
	return int64(n)
}

// TakeWork returns the work that was counted since the previous call.
func (s *Shared) TakeWork() int64 {
	n := s.Work.Take() + s.Meta.work.Take()
	for _, g := range s.Groups {
		n += g.work.Take()
	}
	return n
}

// RemoveAt removes list[i] by shifting the shorter side of the list, so that removing
// elements in the order in which they were appended takes constant time each.
func RemoveAt[T any](list []T, i int) []T {
	if 2*i >= len(list)-1 {
		return slices.Delete(list, i, i+1)
	}
	copy(list[1:], list[:i])
	clear(list[:1])
	return list[1:]
}

// AppliedSize measures applied entries, which are input to a step just as its events are.
type AppliedSize struct {
	Entries int64
	Units   int64 // Size of the entries, multiplied by the number of channels that each affects.
	Sweeps  int64 // Entries that may visit all of the node's objects and messages, such as a deletion.
}
