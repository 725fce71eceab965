package index

import "slices"

// Usage is told by how many messages, and bytes of them, a journal file is needed more, or
// less when they are negative. A message without a slot counts with the mean size of its
// segment. A nil Usage is told nothing.
type Usage func(file uint64, messages, bytes int64)

// segment counts all messages of a segment, for or against as sign is 1 or -1.
func (u Usage) segment(sign int64, s segment) {
	if n := sign * int64(s.hi-s.lo); u != nil {
		u(s.file(), n, n*int64(s.mean))
	}
}

// slot counts what a slot adds to the segment of a page, which may be nil.
func (u Usage) slot(sign int64, s *slot, p *Page) {
	switch {
	case u == nil:
	case p == nil:
		u(s.file, sign, sign*int64(s.size))
	default:
		u(s.file, 0, sign*(int64(s.size)-int64(p.mean)))
	}
}

// Tally tells u of all messages.
func (l *Index) Tally(u Usage) {
	for s := range l.segments.from(0) {
		u.segment(1, s)
	}
	var unpacked [chunkSize]slot
	for _, c := range l.chunks {
		slots := c.look(&unpacked)
		for i := range slots {
			if slots[i].flag&slotUsed != 0 {
				u.slot(1, &slots[i], l.segments.page(c.base+uint64(i)))
			}
		}
	}
}

// Count returns how many messages are stored.
func (l *Index) Count() (n int) {
	l.Tally(func(_ uint64, messages, _ int64) { n += int(messages) })
	return n
}

// Forget drops what is stored of the offsets from lo to below hi. A segment takes it as long
// as one message. The cache may be nil when no body is in memory.
func (l *Index) Forget(lo, hi uint64, cache *Cache, u Usage) {
	if lo >= hi {
		return
	}
	first, _ := l.find(lo)
	last := first
	for ; last < len(l.chunks) && l.chunks[last].base < hi; last++ {
		c := l.chunks[last]
		for o := max(lo, c.base); o < min(hi, c.base+chunkSize); o++ {
			if !c.has(o) {
				continue
			}
			l.open(c)
			cache.drop(c, o)
			u.slot(-1, &c.slot[o%chunkSize], l.segments.page(o))
			c.slot[o%chunkSize] = slot{}
			c.used &^= 1 << (o % chunkSize)
		}
	}
	l.dropEmpty(first, last)
	l.segments.cut(lo, hi, u)
}

// Shed drops the slots that a page has, which must be durable. Those beside a body in memory
// go another time.
func (l *Index) Shed(u Usage) {
	var unpacked [chunkSize]slot
	for _, c := range l.chunks {
		if !c.listed || c.bodies != nil {
			continue
		}
		slots := c.look(&unpacked)
		for i := range slots {
			s, p := &slots[i], l.segments.page(c.base+uint64(i))
			if s.flag == slotUsed && s.due == 0 && p != nil {
				u.slot(-1, s, p)
				*s = slot{}
				c.used &^= 1 << i
			}
		}
		c.listed = false
		c.pack(slots)
	}
	l.hot = slices.DeleteFunc(l.hot, func(c *chunk) bool { return c.slot == nil })
	l.dropEmpty(0, len(l.chunks))
}

// dropEmpty takes out the chunks without a message among those from first to before last.
// The index's last one stays: the next messages go into it.
func (l *Index) dropEmpty(first, last int) {
	if last = min(last, len(l.chunks)-1); first >= last {
		return
	}
	kept := len(slices.DeleteFunc(l.chunks[first:last], func(c *chunk) bool { return c.used == 0 }))
	if first > 0 {
		l.chunks = slices.Delete(l.chunks, first+kept, last)
		return
	}
	copy(l.chunks[last-kept:], l.chunks[:kept]) // the usual case moves nothing behind it
	clear(l.chunks[:last-kept])
	l.chunks = l.chunks[last-kept:]
}
