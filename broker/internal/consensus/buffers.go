package consensus

import (
	"cmp"
	"slices"

	"pestle/broker/internal/proposal"
	"pestle/broker/state"
)

// A stream of publishes is gathered in buffers that are used again. Such a buffer has one owner, its
// proposal, until the entry is applied. Raft and the frames for other nodes take copies of it.

// entryHeadRoom is the bytes of a buffer for the header of its entry.
const entryHeadRoom = 64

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
	if total < c.gatherLimit()/4 {
		p.Hold(slices.Grow(p.Data, size), len(p.Payload))
		return
	}
	p.Hold(append(c.Spares.Take(entryHeadRoom+max(total, c.gatherLimit())), p.Data...), len(p.Payload))
}

// reclaimBuffer takes the buffer from an applied publish proposal, if it has a size for reuse.
func (c *Consensus) reclaimBuffer(p *proposal.Proposal) {
	if p.Kind == state.KindPublish && cap(p.Data) > c.gatherLimit() {
		c.Spares.Put(p.Data)
		p.Hold(nil, 0)
	}
}
