package index

import (
	"slices"
	"sort"
)

const (
	minSegment = 8    // messages: fewer take less memory as slots
	maxSegment = 4096 // messages: their page has 20 to 50 KiB
)

// segment is the messages lo ≤ offset < hi, all of which are stored, in one journal file.
// Some may have a slot as well, which then says more.
type segment struct {
	lo, hi uint64
	*Page
}

// segments ascend and do not overlap.
type segments []segment

// search returns the place of the first segment that ends behind an offset.
func (ss segments) search(offset uint64) int {
	if n := len(ss); n == 0 || ss[n-1].hi <= offset {
		return n // most that are asked for are recent
	}
	return sort.Search(len(ss), func(i int) bool { return ss[i].hi > offset })
}

// page returns the page of a message; nil: it is in no segment.
func (ss segments) page(offset uint64) *Page {
	if i := ss.search(offset); i < len(ss) && ss[i].lo <= offset {
		return ss[i].Page
	}
	return nil
}

// add puts a segment where there is none.
func (ss *segments) add(s segment) { *ss = slices.Insert(*ss, ss.search(s.lo), s) }

// cut takes the offsets from lo to below hi out, and tells gone of each part.
func (ss *segments) cut(lo, hi uint64, gone func(segment)) {
	list := *ss
	first := list.search(lo)
	last, rest := first, make([]segment, 0, 2)
	for ; last < len(list) && list[last].lo < hi; last++ {
		s := list[last]
		gone(segment{max(s.lo, lo), min(s.hi, hi), s.Page})
		if s.lo < lo {
			rest = append(rest, segment{s.lo, lo, s.Page})
		}
		if hi < s.hi {
			rest = append(rest, segment{hi, s.hi, s.Page})
		}
	}
	if last > first {
		*ss = slices.Replace(list, first, last, rest...)
	}
}

// each calls do for the messages from lo to below hi, and reports whether it wanted all.
func (ss segments) each(lo, hi uint64, do func(Message) bool) bool {
	for i := ss.search(lo); i < len(ss) && ss[i].lo < hi; i++ {
		s := ss[i]
		for o := max(s.lo, lo); o < min(s.hi, hi); o++ {
			if !do(s.message(s.loaded, o)) {
				return false
			}
		}
	}
	return true
}
