package state

import (
	"pestle/broker/index"
	"pestle/broker/internal/guard"
)

// Tuning overrides block sizes and the first offset of a partition, for simulation. Zero
// fields select the defaults.
type Tuning struct {
	BlockSpans   int // maximum number of spans in a block of a channel's finished offsets
	BlockValues  int // maximum number of a channel's attempt counts or due times in a block
	MaxEnded     int // number of deletions that a group remembers; must be equal on all nodes
	MaxProducers int // number of idempotency keys that a group's topics share; must be equal on all nodes
	Index        index.Sizes
	FirstOffset  uint64 // offset of a new partition's first message; must be equal on all nodes
}

// Tuner is a Keeper that has a Tuning for the groups whose messages it keeps.
type Tuner interface{ Tuning() Tuning }

func (g *Group) tuning() Tuning {
	if t, ok := g.Keep.(Tuner); ok {
		return t.Tuning()
	}
	return Tuning{}
}

// guards returns the simulator's counts, or nil.
func (g *Group) guards() *guard.Counts { return g.tuning().Index.Guards }

// countBlocks counts the block sizes that have split the sets of one of the partition's channels.
func (p *Partition) countBlocks(ch *Channel) {
	counts := p.Messages.Sizes.Guards
	counts.AddIf(guard.BlockSpans, len(ch.Finished.blocks) > 1)
	counts.AddIf(guard.BlockValues, max(len(ch.Attempts.blocks), len(ch.Due.blocks), len(ch.Failures.blocks)) > 1)
}

// tune sets the block sizes of the channel's sets.
func (ch *Channel) tune(t Tuning) {
	ch.Finished.block, ch.Attempts.block, ch.Due.block = t.BlockSpans, t.BlockValues, t.BlockValues
	ch.Failures.block = t.BlockValues
}

// SkipIDs marks the given numbers of partition and channel IDs as used. It must be called
// before the first entry is applied, with the same numbers on all nodes.
func (m *Metadata) SkipIDs(partitions, channels uint32) {
	m.Partitions, m.channels = partitions, channels
}
