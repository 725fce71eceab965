package index

import (
	"slices"

	"pestle/broker/journal"
)

// Cache keeps bodies in memory for their delivery, up to a size: the newest,
// because whoever keeps up with the publishers wants those, and whoever does
// not reads the journal anyway. Beside them it keeps the pages that were read last.
type Cache struct {
	Limit, Size int64    // bytes
	queue       []cached // the oldest first; some have no body any more
	live        int      // how many have one

	pages     []*Page // that are loaded, the oldest first
	pageBytes int64
}

const (
	bodyCost  = 96      // bytes that a body in memory takes beside its own
	pageCost  = 4 << 10 // and a page
	pageShare = 4       // pages take this part of the limit more
)

// Load keeps what was read of a page, until Trim at least; false: it is something else.
func (c *Cache) Load(p *Page, data []byte) bool {
	if p.loaded == nil {
		if p.loaded = p.parse(data); p.loaded == nil {
			return false
		}
		c.pages, c.pageBytes = append(c.pages, p), c.pageBytes+p.Size+pageCost
	}
	return true
}

// Trim lets go of the oldest pages above their share, but for the last one.
func (c *Cache) Trim() {
	for len(c.pages) > 1 && c.pageBytes > c.Limit/pageShare {
		p := c.pages[0]
		c.pages[0], c.pages = nil, c.pages[1:]
		p.loaded, c.pageBytes = nil, c.pageBytes-p.Size-pageCost
	}
}

// cached is a place for a body.
type cached struct {
	*chunk
	slot int
}

// has reports that a body is there that may be let go.
func (x cached) has() bool {
	return x.bodies != nil && x.bodies[x.slot] != nil && x.chunk.slot[x.slot].flag&slotPinned == 0
}

func (c *chunk) keep(at uint64, body []byte) {
	if c.bodies == nil {
		c.bodies = new([chunkSize][]byte)
	}
	c.bodies[at%chunkSize] = body
	c.kept++
}

// Add keeps the body of a message that has none, and lets go of the oldest ones
// above the limit. What is not durable cannot be read back and stays.
func (c *Cache) Add(l *Index, offset uint64, body []byte, durable journal.Position) {
	in, _ := l.slotAt(offset)
	in.keep(offset, body)
	c.queue = append(c.queue, cached{in, int(offset % chunkSize)})
	c.Size += int64(len(body))
	c.live++
	n := 0
	for _, x := range c.queue {
		if x.has() {
			s := &x.chunk.slot[x.slot]
			where := journal.Position{File: s.file, Offset: int64(s.at)}
			if c.Size+bodyCost*int64(c.live) <= c.Limit || !where.Before(durable) {
				break
			}
			c.let(x)
		}
		n++
	}
	clear(c.queue[:n])
	if c.queue = c.queue[n:]; len(c.queue) > 2*c.live+chunkSize {
		c.queue = slices.DeleteFunc(c.queue, func(x cached) bool { return !x.has() })
	}
}

// Pin keeps the body of a message, which has a slot and no body, until it is forgotten.
func (c *Cache) Pin(l *Index, offset uint64, body []byte) {
	in, s := l.slotAt(offset)
	in.keep(offset, body)
	s.flag |= slotPinned
}

// drop lets go of the body of a message, if it is in memory.
func (c *Cache) drop(in *chunk, offset uint64) {
	if in.bodies != nil && in.bodies[offset%chunkSize] != nil {
		c.let(cached{in, int(offset % chunkSize)})
	}
}

func (c *Cache) let(x cached) {
	if x.has() {
		c.Size -= int64(len(x.bodies[x.slot]))
		c.live--
	}
	x.chunk.slot[x.slot].flag &^= slotPinned
	x.bodies[x.slot] = nil
	if x.kept--; x.kept == 0 {
		x.bodies = nil
	}
}
