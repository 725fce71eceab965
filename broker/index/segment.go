package index

import (
	"iter"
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

// segments ascend and do not overlap. There are a million when as many messages wait among
// others that are finished. So they stand in blocks, and a change moves only those of its own.
type segments [][]segment // none is empty

const blockSegments = 256 // at most

// search returns the block, and the place in it, of the first segment that ends behind an
// offset; the number of blocks when there is none.
func (ss segments) search(offset uint64) (b, i int) {
	behind := func(b int) bool { return ss[b][len(ss[b])-1].hi > offset }
	if n := len(ss); n == 0 || !behind(n-1) {
		return n, 0 // most that are asked for are recent
	}
	b = sort.Search(len(ss), behind)
	return b, sort.Search(len(ss[b]), func(i int) bool { return ss[b][i].hi > offset })
}

// from yields the segments that end behind an offset.
func (ss segments) from(offset uint64) iter.Seq[segment] {
	return func(yield func(segment) bool) {
		for b, i := ss.search(offset); b < len(ss); b, i = b+1, 0 {
			for _, s := range ss[b][i:] {
				if !yield(s) {
					return
				}
			}
		}
	}
}

// page returns the page of a message; nil: it is in no segment.
func (ss segments) page(offset uint64) *Page {
	if b, i := ss.search(offset); b < len(ss) && ss[b][i].lo <= offset {
		return ss[b][i].Page
	}
	return nil
}

// add puts a segment where there is none.
func (ss *segments) add(s segment) {
	list := *ss
	if len(list) == 0 {
		*ss = segments{{s}}
		return
	}
	b, i := list.search(s.lo)
	if b == len(list) {
		b, i = b-1, len(list[b-1])
	}
	if list[b] = slices.Insert(list[b], i, s); len(list[b]) > blockSegments {
		const half = blockSegments / 2
		*ss = slices.Replace(list, b, b+1, slices.Clone(list[b][:half]), slices.Clone(list[b][half:]))
	}
}

// cut takes the offsets from lo to below hi out, and tells u.
func (ss *segments) cut(lo, hi uint64, u Usage) {
	for b, i := ss.search(lo); b < len(*ss) && (*ss)[b][i].lo < hi; b, i = ss.search(lo) {
		block := (*ss)[b]
		s := block[i]
		u.segment(-1, segment{max(s.lo, lo), min(s.hi, hi), s.Page})
		switch {
		case s.lo < lo:
			if block[i].hi = lo; hi < s.hi {
				ss.add(segment{hi, s.hi, s.Page})
			}
		case hi < s.hi:
			block[i].lo = hi
		case len(block) > 1:
			(*ss)[b] = slices.Delete(block, i, i+1)
		default:
			*ss = slices.Delete(*ss, b, b+1)
		}
	}
}

// each calls do for the messages from lo to below hi, and reports whether it wanted all.
func (ss segments) each(lo, hi uint64, do func(Message) bool) bool {
	for s := range ss.from(lo) {
		if s.lo >= hi {
			break
		}
		for o := max(s.lo, lo); o < min(s.hi, hi); o++ {
			if !do(s.message(s.loaded, o)) {
				return false
			}
		}
	}
	return true
}
