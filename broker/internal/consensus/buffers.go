package consensus

import (
	"cmp"
	"slices"

	"pestle/broker/internal/proposal"
	"pestle/broker/step"
)

// A stream of publishes is gathered in buffers that are used again. Such a buffer has one owner, its
// proposal, until the entry is applied. Raft and the frames for other nodes take copies of it.

const (
	entryHeadRoom   = 64                      // Bytes of a buffer for the header of its entry.
	maxSpareBuffers = 16                      // Most buffers that wait for a proposal.
	keepSparesFor   = 1000 * step.Millisecond // Time after the last use at which they are freed.
)

// spareBuffers holds the buffers of applied proposals.
type spareBuffers struct {
	list   [][]byte
	unused step.Deadline
}

// Expire frees the buffers.
func (b *spareBuffers) Expire(step.Time, *step.Effects) { b.list = nil }

// gatherLimit returns the most bytes of publishes that share one entry.
func (c *Consensus) gatherLimit() int {
	limit := cmp.Or(c.Config.Thresholds.MaxGathered, maxGathered)
	return int(min(int64(limit), c.Config.FileSize/gatheredShare))
}

// makeRoom makes sure that a publish proposal has room for size more bytes. It takes a
// reusable buffer if they fill a quarter of one.
func (c *Consensus) makeRoom(p *proposal.Proposal, size int) {
	if len(p.Data)+size <= cap(p.Data) {
		return
	}
	total := len(p.Payload) + size
	if total < c.gatherLimit()/4 || total > c.gatherLimit() {
		p.Hold(slices.Grow(p.Data, size), len(p.Payload))
		return
	}
	p.Hold(append(c.takeBuffer(), p.Data...), len(p.Payload))
}

// takeBuffer returns an empty buffer with room for a full entry.
func (c *Consensus) takeBuffer() []byte {
	last := len(c.spares.list) - 1
	if last < 0 {
		return make([]byte, 0, entryHeadRoom+c.gatherLimit())
	}
	buffer := c.spares.list[last]
	c.spares.list = slices.Delete(c.spares.list, last, last+1)
	return buffer[:0]
}

// reclaimBuffer takes the buffer from an applied proposal, if it has the size for reuse.
func (c *Consensus) reclaimBuffer(p *proposal.Proposal) {
	if cap(p.Data) != entryHeadRoom+c.gatherLimit() || len(c.spares.list) == maxSpareBuffers {
		return
	}
	if c.Config.PoisonBuffers {
		step.Poison(p.Data)
	}
	c.spares.list = append(c.spares.list, p.Data)
	p.Hold(nil, 0)
	c.Deadlines.Set(&c.spares.unused, c.Now.Mono+keepSparesFor, &c.spares)
}
