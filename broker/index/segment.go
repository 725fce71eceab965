package index

import (
	"iter"
	"slices"
	"sort"

	"pestle/broker/internal/guard"
)

const (
	minSegment = 8    // fewest messages in a segment; shorter runs take less memory as individual index entries
	maxSegment = 4096 // most messages in a segment; their on-disk index page takes 20 to 50 KiB
)

// segment represents the messages with offsets in [lo, hi), which are all stored in the
// same journal file. A message may also have its own in-memory index entry, which then
// takes precedence.
type segment struct {
	lo, hi uint64
	*Page
}

// segments is a sorted list of non-overlapping segments. There can be a million when
// unfinished messages alternate with finished ones. The list is therefore split into
// blocks, so that a change shifts only the segments of one block.
type segments [][]segment // no block is empty

const blockSegments = 256 // maximum number of segments in a block

// search locates the first segment that ends after offset, and returns its block and its
// index in that block. If there is no such segment, b is the number of blocks.
func (ss segments) search(offset uint64) (b, i int) {
	endsAfter := func(b int) bool { return ss[b][len(ss[b])-1].hi > offset }
	if n := len(ss); n == 0 || !endsAfter(n-1) {
		return n, 0 // fast path: most lookups are for recent messages, which come after all segments
	}
	b = sort.Search(len(ss), endsAfter)
	return b, sort.Search(len(ss[b]), func(i int) bool { return ss[b][i].hi > offset })
}

// from yields, in order, the segments that end after offset.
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

// page returns the on-disk index page that covers offset, or nil if there is none.
func (ss segments) page(offset uint64) *Page {
	if b, i := ss.search(offset); b < len(ss) && ss[b][i].lo <= offset {
		return ss[b][i].Page
	}
	return nil
}

// add inserts a segment, which must not overlap an existing one.
func (ss *segments) add(s segment, sizes Sizes) {
	list := *ss
	if len(list) == 0 {
		*ss = segments{{s}}
		return
	}
	b, i := list.search(s.lo)
	if b == len(list) {
		b, i = b-1, len(list[b-1])
	}
	if list[b] = slices.Insert(list[b], i, s); len(list[b]) > sizes.blockSegments() {
		sizes.Guards.Add(guard.BlockSegments)
		half := sizes.blockSegments() / 2
		*ss = slices.Replace(list, b, b+1, slices.Clone(list[b][:half]), slices.Clone(list[b][half:]))
	}
}

// cut removes the offsets in [lo, hi) from the segments and reports the removed messages to
// u.
func (ss *segments) cut(lo, hi uint64, u Usage, sizes Sizes) {
	for b, i := ss.search(lo); b < len(*ss) && (*ss)[b][i].lo < hi; b, i = ss.search(lo) {
		block := (*ss)[b]
		s := block[i]
		u.segment(-1, segment{max(s.lo, lo), min(s.hi, hi), s.Page})
		switch {
		case s.lo < lo:
			if block[i].hi = lo; hi < s.hi {
				ss.add(segment{hi, s.hi, s.Page}, sizes)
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

// each calls do for the messages with offsets in [lo, hi). It returns false if do stopped
// the iteration.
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
