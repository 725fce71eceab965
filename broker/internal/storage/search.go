package storage

import (
	"pestle/broker/index"
	"pestle/broker/step"
)

// Search is a request to find the first stored message of a partition whose timestamp is
// not before LogTime. Timestamps ascend with the offsets.
type Search struct {
	Group, Partition uint32
	LogTime          int64
	// Done receives an offset that separates the earlier messages from the others. ok is
	// false if an index page is unreadable.
	Done func(offset uint64, ok bool, fx *step.Effects)
}

// Search performs a binary search, loads index pages as needed, and calls s.Done.
func (w *Writer) Search(s Search, fx *step.Effects) {
	hi := uint64(0)
	if p := w.Group(s.Group).Partition(s.Partition); p != nil {
		hi = p.Next
	}
	w.searchIn(s, 0, hi, nil, fx)
}

// searchIn continues a search between two offsets. The argument tried is the index page
// whose load was just attempted, or nil.
func (w *Writer) searchIn(s Search, lo, hi uint64, tried *index.Page, fx *step.Effects) {
	p := w.Group(s.Group).Partition(s.Partition)
	for p != nil && lo < hi {
		mid := lo + (hi-lo)/2
		m := index.Message{Offset: hi}
		p.Messages.From(mid, func(first index.Message) bool { m = first; return false })
		switch page := m.Unread; {
		case m.Offset >= hi:
			hi = mid
		case page != nil && page == tried:
			s.Done(0, false, fx)
			return
		case page != nil:
			w.LoadPage(page, fx, func(fx *step.Effects) { w.searchIn(s, lo, hi, page, fx) })
			return
		case m.LogTime < s.LogTime:
			lo = m.Offset + 1
		default:
			hi = mid
		}
	}
	s.Done(lo, true, fx)
}
