package index

import "slices"

// Usage is a callback that receives changes in the number and total size of a journal
// file's live messages. The values are negative when messages are removed. If a message's
// index entry is only on disk, its size is estimated as the mean of its index page. A nil
// Usage ignores all changes.
type Usage func(file uint64, messages, bytes int64)

// segment reports all messages of s as added (sign 1) or removed (sign -1).
func (u Usage) segment(sign int64, s segment) {
	if n := sign * int64(s.hi-s.lo); u != nil {
		u(s.file(), n, n*int64(s.mean))
	}
}

// slot reports one in-memory index entry as added (sign 1) or removed (sign -1). If p is
// not nil, the message is already counted with the mean size of that index page, so only
// the difference is reported.
func (u Usage) slot(sign int64, s *slot, p *Page) {
	switch {
	case u == nil:
	case p == nil:
		u(s.file, sign, sign*int64(s.size))
	default:
		u(s.file, 0, sign*(int64(s.size)-int64(p.mean)))
	}
}

// Tally reports every stored message to u.
func (l *Index) Tally(u Usage) {
	for s := range l.segments.from(0) {
		u.segment(1, s)
	}
	var unpacked [chunkSize]slot
	for _, c := range l.chunks {
		slots := c.readSlots(&unpacked)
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

// Forget removes the messages with offsets in [lo, hi). Removing all messages of an index
// page takes no longer than removing one. The cache may be nil if no body is in memory.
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
	l.segments.cut(lo, hi, u, l.Sizes)
}

// Shed frees the in-memory index entries that are also stored in on-disk pages. The pages
// must be durable. Entries in a chunk with a cached body are left for a later call.
func (l *Index) Shed(u Usage) {
	var unpacked [chunkSize]slot
	for _, c := range l.chunks {
		if !c.listed || c.bodies != nil {
			continue
		}
		slots := c.readSlots(&unpacked)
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

// dropEmpty removes the empty chunks in l.chunks[first:last]. It keeps the index's final
// chunk, which will receive the next messages.
func (l *Index) dropEmpty(first, last int) {
	if last = min(last, len(l.chunks)-1); first >= last {
		return
	}
	kept := len(slices.DeleteFunc(l.chunks[first:last], func(c *chunk) bool { return c.used == 0 }))
	if first > 0 {
		l.chunks = slices.Delete(l.chunks, first+kept, last)
		return
	}
	copy(l.chunks[last-kept:], l.chunks[:kept]) // common case: trim the front, so later chunks need not shift
	clear(l.chunks[:last-kept])
	l.chunks = l.chunks[last-kept:]
}

// BytesFrom returns the total size of the messages from an offset on, and the number of
// segments and chunks that it visited. It estimates sizes in the same way as Usage.
func (l *Index) BytesFrom(offset uint64) (total int64, visited int) {
	u := Usage(func(_ uint64, _, bytes int64) { total += bytes })
	for s := range l.segments.from(offset) {
		u.segment(1, segment{max(s.lo, offset), s.hi, s.Page})
		visited++
	}
	var unpacked [chunkSize]slot
	first, _ := l.find(offset)
	for _, c := range l.chunks[first:] {
		slots := c.readSlots(&unpacked)
		for i := range slots {
			if o := c.base + uint64(i); o >= offset && slots[i].flag&slotUsed != 0 {
				u.slot(1, &slots[i], l.segments.page(o))
			}
		}
		visited++
	}
	return total, visited
}

// HasPagesFrom reports whether a message from an offset on is in an on-disk index page. If none is,
// BytesFrom is exact.
func (l *Index) HasPagesFrom(offset uint64) bool {
	for range l.segments.from(offset) {
		return true
	}
	return false
}

// FirstPageEnd returns the offset after the first on-disk index page that has messages from the given
// offset on. Without such a page, it returns its argument.
func (l *Index) FirstPageEnd(offset uint64) uint64 {
	var first *Page
	for s := range l.segments.from(offset) {
		if first != nil && s.Page != first {
			break
		}
		first = s.Page
		offset = s.hi
	}
	return offset
}

// Overestimate returns by how many bytes BytesFrom overstates the messages with offsets in [lo, hi),
// and the number of messages that it visited. It stops at a page that is not in memory, and returns it.
func (l *Index) Overestimate(lo, hi uint64) (bytes int64, visited int, unread *Page) {
	for s := range l.segments.from(lo) {
		if s.lo >= hi {
			break
		}
		for o := max(s.lo, lo); o < min(s.hi, hi); o++ {
			visited++
			if i, found := l.find(o); found && l.chunks[i].has(o) {
				continue
			}
			if !s.IsLoaded() {
				return 0, visited, s.Page
			}
			bytes += int64(s.mean) - int64(s.message(s.loaded, o).Size)
		}
	}
	return bytes, visited, nil
}

// BytesIn returns the total size of a journal file's messages for which counts returns true. It estimates
// sizes in the same way as Usage, and may stop once the total exceeds enough.
func (l *Index) BytesIn(file uint64, enough int64, counts func(offset uint64) bool) (total int64) {
	for s := range l.segments.from(0) {
		for o := s.lo; o < s.hi && s.file() == file && total <= enough; o++ {
			if counts(o) {
				total += int64(s.mean)
			}
		}
	}
	var unpacked [chunkSize]slot
	for _, c := range l.chunks {
		if c.oldest > file || total > enough {
			continue
		}
		for i, s := range c.readSlots(&unpacked) {
			if o := c.base + uint64(i); s.flag&slotUsed != 0 && s.file == file && l.segments.page(o) == nil && counts(o) {
				total += int64(s.size)
			}
		}
	}
	return total
}
