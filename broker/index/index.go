package index

import (
	"cmp"
	"math/bits"
	"slices"

	"pestle/broker/internal/guard"
	"pestle/broker/journal"
)

// End is greater than every message offset.
const End = 1 << 62

// hotChunks is the number of recently used chunks of index entries that stay decoded even
// though they have no cached message body.
const hotChunks = 4

// Index looks up a partition's messages by offset. The zero value is an empty index.
type Index struct {
	Sizes     Sizes
	Partition uint32 // ID of the partition whose state has this index; 0 for any other index
	segments  segments
	chunks    []*chunk // in-memory index entries, sorted by offset; only the last chunk may be empty
	hot       []*chunk // decoded chunks, oldest first; may include chunks removed from the index
}

// find returns the position in l.chunks at which the chunk for offset is, or would be
// inserted.
func (l *Index) find(offset uint64) (i int, found bool) {
	base := offset - offset%chunkSize
	if len(l.chunks) == 0 {
		return 0, false
	}
	// Fast path: the chunks usually have no gaps, so the position can be computed.
	if first := l.chunks[0].base; base >= first {
		if i := (base - first) / chunkSize; i < uint64(len(l.chunks)) && l.chunks[i].base == base {
			return int(i), true
		}
	}
	return slices.BinarySearchFunc(l.chunks, base, func(c *chunk, base uint64) int { return cmp.Compare(c.base, base) })
}

// slotAt returns the in-memory index entry of the message at offset and the chunk that
// holds it, or nils if there is no such entry. The entry pointer is valid until the next
// call.
func (l *Index) slotAt(offset uint64) (*chunk, *slot) {
	i, found := l.find(offset)
	if !found || !l.chunks[i].has(offset) {
		return nil, nil
	}
	c := l.chunks[i]
	l.open(c)
	return c, &c.slot[offset%chunkSize]
}

// open decodes a delta-encoded chunk. If too many chunks are decoded, it encodes the oldest
// ones again to save memory.
func (l *Index) open(c *chunk) {
	if c.slot != nil {
		return
	}
	c.slot = new([chunkSize]slot)
	if c.packed != nil {
		unpackSlots(c.packed, c.slot)
		c.packed = nil
	}
	l.hot = append(l.hot, c)
	for range min(2, len(l.hot)-l.Sizes.hotChunks()) {
		l.Sizes.Guards.Add(guard.HotChunks)
		switch cold := l.hot[0]; {
		case cold.bodies != nil: // the cache needs this chunk decoded, because it has cached bodies
			l.hot = append(l.hot[1:], cold)
		default:
			cold.pack(cold.slot)
			l.hot = l.hot[1:]
		}
	}
}

// At returns the message at offset, and whether the index has it.
func (l *Index) At(offset uint64) (m Message, stored bool) {
	if c, s := l.slotAt(offset); s != nil {
		return c.message(offset, s), true
	}
	if p := l.segments.page(offset); p != nil {
		return p.message(p.loaded, offset), true
	}
	return Message{}, false
}

// Put stores m without its body, replacing any message at the same offset.
func (l *Index) Put(m Message) {
	l.segments.cut(m.Offset, m.Offset+1, nil, l.Sizes)
	l.putSlot(m.Offset, slotOf(&m))
}

func (l *Index) putSlot(offset uint64, s slot) {
	i, found := l.find(offset)
	if !found {
		i = l.insert(i, &chunk{base: offset - offset%chunkSize})
	}
	c := l.chunks[i]
	l.open(c)
	c.slot[offset%chunkSize] = s
	c.used |= 1 << (offset % chunkSize)
	c.defers = c.defers || s.due != 0
	if c.oldest == 0 || s.file < c.oldest {
		c.oldest = s.file
	}
	c.newest = max(c.newest, s.file)
}

// insert adds a new chunk at position i of l.chunks and returns its final position. When
// appending, it replaces an empty last chunk.
func (l *Index) insert(i int, c *chunk) int {
	if last := len(l.chunks) - 1; i > last && i > 0 && l.chunks[last].used == 0 {
		l.chunks, i = l.chunks[:last], last
	}
	l.chunks = slices.Insert(l.chunks, i, c)
	return i
}

// Adopt moves all messages from other into l, leaving other empty. other must have no
// cached bodies and no offsets in common with l.
func (l *Index) Adopt(other *Index) {
	for s := range other.segments.from(0) {
		l.segments.add(s, l.Sizes)
	}
	var unpacked [chunkSize]slot
	for _, c := range other.chunks {
		i, found := l.find(c.base)
		switch {
		case c.used == 0:
		case found:
			l.chunks[i].listed = l.chunks[i].listed || c.listed
			for j, s := range c.readSlots(&unpacked) {
				if s.flag&slotUsed != 0 {
					l.putSlot(c.base+uint64(j), s)
				}
			}
		default:
			if c.slot != nil {
				c.pack(c.slot)
			}
			l.insert(i, c)
		}
	}
	*other = Index{}
}

// Spans calls do with ranges [lo, hi) that together cover exactly the stored offsets. The
// ranges may overlap.
func (l *Index) Spans(do func(lo, hi uint64)) {
	for s := range l.segments.from(0) {
		do(s.lo, s.hi)
	}
	for _, c := range l.chunks {
		for left := c.used; left != 0; {
			lo := bits.TrailingZeros64(left)
			hi := lo + bits.TrailingZeros64(^(left >> lo))
			do(c.base+uint64(lo), c.base+uint64(hi))
			left = left >> hi << hi
		}
	}
}

// First returns the lowest stored offset, or its argument if the index is empty.
func (l *Index) First(none uint64) uint64 {
	l.From(0, func(m Message) bool { none = m.Offset; return false })
	return none
}

// Each calls do for every message that is stored, in the order of the offsets.
func (l *Index) Each(do func(Message)) {
	l.From(0, func(m Message) bool { do(m); return true })
}

// Reader synchronously reads size bytes of the journal at a position. It returns nil if
// they are unavailable.
type Reader func(at journal.Position, size int64) []byte

// Inspect calls do for every stored message, for code that examines a node from outside. It
// reads on-disk index pages on demand and does not cache them. A message has Unread set if
// either copy of its index page is unreadable.
func (l *Index) Inspect(read Reader, do func(Message)) {
	var last *Page
	var in *pageSlots
	l.Each(func(m Message) {
		if p := m.Unread; p != nil {
			if p != last {
				if last, in = p, nil; p.matches(read(p.At[1], p.Size)) {
					in = p.parse(read(p.At[0], p.Size))
				}
			}
			m = p.message(in, m.Offset)
		}
		do(m)
	})
}

// From calls do for each stored message at or after offset, in order, until do returns
// false.
func (l *Index) From(offset uint64, do func(Message) bool) {
	all := l.withSlots(offset, false, func(m Message) bool {
		from := offset
		offset = m.Offset + 1
		return (from == m.Offset || l.segments.each(from, m.Offset, do)) && do(m)
	})
	if all {
		l.segments.each(offset, End, do)
	}
}

// Deferred is like From, but visits only messages that were published with a delay. Their
// index entries always stay in memory, so Message.Unread is never set.
func (l *Index) Deferred(offset uint64, do func(Message) bool) {
	l.withSlots(offset, true, func(m Message) bool { return m.Due == 0 || do(m) })
}

// withSlots is like From, but visits only messages whose index entry is in memory. If
// deferred is true, it skips chunks that have no deferred messages. It returns false if the
// callback stopped the iteration.
func (l *Index) withSlots(offset uint64, deferred bool, do func(Message) bool) bool {
	var unpacked [chunkSize]slot
	first, _ := l.find(offset)
	for _, c := range l.chunks[first:] {
		if c.used == 0 || deferred && !c.defers {
			continue
		}
		slots := c.readSlots(&unpacked)
		for j := range slots {
			if o := c.base + uint64(j); o >= offset && c.has(o) && !do(c.message(o, &slots[j])) {
				return false
			}
		}
	}
	return true
}

// InFile returns the sorted offsets of the messages in the given journal file, which must
// be the oldest. It scans only the chunks that may have such messages.
func (l *Index) InFile(file uint64) (list []uint64) {
	var unpacked [chunkSize]slot
	for _, c := range l.chunks {
		if c.oldest > file {
			continue
		}
		c.oldest = 0
		slots := c.readSlots(&unpacked)
		for j := range slots {
			s := &slots[j]
			if s.flag&slotUsed == 0 {
				continue
			}
			if s.file == file {
				list = append(list, c.base+uint64(j))
			}
			if c.oldest == 0 || s.file < c.oldest {
				c.oldest = s.file
			}
		}
	}
	for s := range l.segments.from(0) {
		for o := s.lo; o < s.hi && s.file() == file; o++ {
			list = append(list, o)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}
