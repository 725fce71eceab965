package index

import (
	"bytes"
	"slices"

	"pestle/broker/journal"
)

// Cache keeps message bodies in memory for delivery, up to a size limit. It keeps the
// newest, because consumers that keep up with the publishers need those, and lagging
// consumers read from the journal anyway. It also holds the most recently read index pages.
type Cache struct {
	Limit, Size int64    // maximum and current size of the cached bodies and their lenders, in bytes
	queue       []cached // cached bodies, oldest first; includes stale entries whose body was dropped
	live        int      // number of queue entries that still have a body

	pages     []*Page // loaded index pages, oldest first
	pageBytes int64

	// spare is an empty table of bodies. If consumers keep up, each message would otherwise
	// allocate one.
	spare *[chunkSize]keptBody
}

const (
	bodyCost  = 96      // memory overhead of a cached body, in bytes
	pageCost  = 4 << 10 // memory overhead of a loaded page, in bytes
	pageShare = 4       // cached index pages may use Limit/pageShare bytes on top of Cache.Limit
)

// Load caches data as the contents of index page p, at least until the next Trim. It
// returns false if data does not match the page's size and checksum.
func (c *Cache) Load(p *Page, data []byte) bool {
	if p.loaded == nil {
		if p.loaded = p.parse(data); p.loaded == nil {
			return false
		}
		c.pages, c.pageBytes = append(c.pages, p), c.pageBytes+p.Size+pageCost
	}
	return true
}

// Trim evicts the oldest index pages until the rest fit in their share of the cache's
// limit. It always keeps the newest page.
func (c *Cache) Trim() {
	for len(c.pages) > 1 && c.pageBytes > c.Limit/pageShare {
		p := c.pages[0]
		c.pages[0], c.pages = nil, c.pages[1:]
		p.loaded, c.pageBytes = nil, c.pageBytes-p.Size-pageCost
	}
}

// Lender is a buffer that holds several bodies and never changes. While the cache has any of those
// bodies, the whole buffer stays in memory and counts toward the cache's limit.
type Lender struct {
	Size   int64 // in bytes
	bodies int   // number of its bodies in the cache
}

// keptBody is a message body in memory.
type keptBody struct {
	data   []byte
	lender *Lender // nil if data has a buffer of its own
}

// hold counts a body as cached, and returns by how many bytes the cache grows.
func (b keptBody) hold() int64 {
	if b.lender == nil {
		return int64(len(b.data))
	}
	b.lender.bodies++
	if b.lender.bodies > 1 {
		return 0
	}
	return b.lender.Size
}

// release undoes hold, and returns by how many bytes the cache shrinks.
func (b keptBody) release() int64 {
	if b.lender == nil {
		return int64(len(b.data))
	}
	b.lender.bodies--
	if b.lender.bodies > 0 {
		return 0
	}
	return b.lender.Size
}

// cached identifies a cached message body by the position of its index entry.
type cached struct {
	*chunk
	slot int
}

// evictable reports whether the message's body is in memory and not pinned.
func (x cached) evictable() bool {
	return x.bodies != nil && x.bodies[x.slot].data != nil && x.chunk.slot[x.slot].flag&slotPinned == 0
}

func (c *chunk) keep(at uint64, body keptBody) {
	if c.bodies == nil {
		c.bodies = new([chunkSize]keptBody)
	}
	c.bodies[at%chunkSize] = body
	c.kept++
}

// Add caches the body of a message that has none in memory, and evicts the oldest bodies
// while the cache is over its limit. Bodies that are not durable yet are never evicted,
// because they cannot be read back.
func (c *Cache) Add(l *Index, offset uint64, body []byte, durable journal.Position) {
	c.Borrow(l, offset, body, nil, durable)
}

// Borrow is like Add for a body that lies in the buffer of a lender, unless that is nil.
func (c *Cache) Borrow(l *Index, offset uint64, data []byte, lender *Lender, durable journal.Position) {
	body := keptBody{data, lender}
	in, _ := l.slotAt(offset)
	if in.bodies == nil {
		in.bodies, c.spare = c.spare, nil
	}
	in.keep(offset, body)
	c.queue = append(c.queue, cached{in, int(offset % chunkSize)})
	c.Size += body.hold()
	c.live++
	c.shrink(durable)
}

// Own returns the body of a message, or nil if it is not in memory. It first replaces a borrowed
// body with a copy. The message's index entry must be in memory.
func (c *Cache) Own(l *Index, offset uint64, durable journal.Position) []byte {
	in, _ := l.slotAt(offset)
	if in.bodies == nil {
		return nil
	}
	old := in.bodies[offset%chunkSize]
	if old.lender == nil {
		return old.data
	}
	own := keptBody{data: bytes.Clone(old.data)}
	in.bodies[offset%chunkSize] = own
	c.Size += own.hold() - old.release()
	c.shrink(durable)
	return own.data
}

// shrink evicts the oldest durable bodies while the cache is over its limit.
func (c *Cache) shrink(durable journal.Position) {
	n := 0
	for _, x := range c.queue {
		if x.evictable() {
			s := &x.chunk.slot[x.slot]
			where := journal.Position{File: s.file, Offset: int64(s.at)}
			if c.Size+bodyCost*int64(c.live) <= c.Limit || !where.Before(durable) {
				break
			}
			c.evict(x)
		}
		n++
	}
	clear(c.queue[:n])
	if c.queue = c.queue[n:]; len(c.queue) > 2*c.live+chunkSize {
		c.queue = slices.DeleteFunc(c.queue, func(x cached) bool { return !x.evictable() })
	}
}

// Pin keeps a message's body in memory until the message is removed from the index. The
// message's index entry must be in memory, and its body must not be cached yet.
func (c *Cache) Pin(l *Index, offset uint64, body []byte) {
	in, s := l.slotAt(offset)
	in.keep(offset, keptBody{data: body})
	s.flag |= slotPinned
}

// drop evicts the body of a message, if it is in memory.
func (c *Cache) drop(in *chunk, offset uint64) {
	if in.bodies != nil && in.bodies[offset%chunkSize].data != nil {
		c.evict(cached{in, int(offset % chunkSize)})
	}
}

func (c *Cache) evict(x cached) {
	if x.evictable() {
		c.Size -= x.bodies[x.slot].release()
		c.live--
	}
	x.chunk.slot[x.slot].flag &^= slotPinned
	x.bodies[x.slot] = keptBody{}
	if x.kept--; x.kept == 0 {
		c.spare, x.bodies = x.bodies, nil
	}
}
