package index

// CopyTo copies the entries with offsets in [lo, hi) to dst, where they replace any others, and
// reports the changes of dst to u. It copies no body and reads no page.
func (l *Index) CopyTo(dst *Index, lo, hi uint64, u Usage) {
	if lo >= hi {
		return
	}
	for s := range l.segments.from(lo) {
		if s.lo >= hi {
			break
		}
		part := segment{max(s.lo, lo), min(s.hi, hi), s.Page}
		dst.Forget(part.lo, part.hi, nil, u)
		dst.segments.join(part, dst.Sizes)
		u.segment(1, part)
	}
	var unpacked [chunkSize]slot
	first, _ := l.find(lo)
	for _, c := range l.chunks[first:] {
		if c.base >= hi {
			break
		}
		slots := c.readSlots(&unpacked)
		for o := max(lo, c.base); o < min(hi, c.base+chunkSize); o++ {
			if !c.has(o) {
				continue
			}
			s, page := slots[o%chunkSize], l.segments.page(o)
			if page == nil {
				dst.Forget(o, o+1, nil, u)
			}
			s.flag &^= slotPinned
			dst.putSlot(o, s)
			u.slot(1, &s, page)
		}
	}
}

// join is like add, but merges the segment with its neighbours from the same page.
func (ss *segments) join(s segment, sizes Sizes) {
	whole := s
	for other := range ss.from(max(s.lo, 1) - 1) {
		if other.lo > s.hi {
			break
		}
		if other.Page == s.Page {
			whole.lo, whole.hi = min(whole.lo, other.lo), max(whole.hi, other.hi)
		}
	}
	ss.cut(whole.lo, whole.hi, nil, sizes)
	ss.add(whole, sizes)
}
