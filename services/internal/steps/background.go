package steps

import (
	"slices"
	"time"

	"pestle/faults/tracer"
)

// shapes is a set of messages for each place.
type shapes map[place][]shape

func (s shapes) has(c *call) bool { return slices.ContainsFunc(s[c.place], c.shape.equals) }

func (s shapes) add(c *call) {
	if !s.has(c) {
		s[c.place] = append(s[c.place], c.shape)
	}
}

// background is what the services do without an input.
type background struct {
	reads, writes shapes
	// polls holds the writes that are never a step. Other idle writes can be: a COMMIT ends both
	// an empty poll and real work.
	polls shapes
}

func newBackground() *background {
	return &background{reads: shapes{}, writes: shapes{}, polls: shapes{}}
}

// addIdle adds the calls of a sample without an input.
func (b *background) addIdle(calls []*call) {
	const lateWork = int64(250 * time.Millisecond) // how long calls are put down to an earlier input
	requests, busyUntil := map[channel][]*call{}, map[*life]int64{}
	for _, c := range calls {
		switch {
		case c.novel || len(c.ids) == 1 && c.Op == tracer.Write && c.Medium != tracer.Incoming && !c.Paged:
			busyUntil[c.life] = c.At + lateWork
		case c.At < busyUntil[c.life]:
		case c.Op == tracer.Read:
			b.reads.add(c)
		case c.Op.Changes():
			b.writes.add(c)
			if c.Medium == tracer.Outgoing {
				requests[c.connection()] = append(requests[c.connection()], c)
			}
		}
	}
	for _, list := range requests {
		for i, c := range list {
			if len(list) == 1 || i > 0 && list[i-1].shape.equals(c.shape) { // it needs no other write before it
				b.polls.add(c)
			}
		}
	}
}

// showsWork reports whether a call moves data that an idle service does not.
func (b *background) showsWork(c *call) bool {
	if c.Op == tracer.Read {
		return len(c.ids) > 0 || !b.reads.has(c)
	}
	return c.Op.Changes() && (len(c.ids) > 0 || !b.writes.has(c))
}

// pollFinder finds the request that fetched the first input of a life. A long poll may be missing
// from the idle sample, and later it cannot be told from an ack that precedes the next delivery.
type pollFinder struct {
	requests map[uint64]*call // the latest write on each connection
	finished bool
}

// find takes the life's next call, and returns the request if the call is its answer.
func (f *pollFinder) find(c *call) (poll *call) {
	const maxConnections = 256 // ends the search in a service that never shows an id
	switch {
	case f.finished:
	case len(c.ids) > 0 || len(f.requests) > maxConnections:
		if c.Op == tracer.Read && len(c.ids) > 0 {
			poll = f.requests[c.Conn]
		}
		*f = pollFinder{finished: true}
	case c.Op == tracer.Write && c.Medium == tracer.Outgoing:
		if f.requests == nil {
			f.requests = map[uint64]*call{}
		}
		f.requests[c.Conn] = c
	}
	return poll
}
