package index

import (
	"cmp"

	"pestle/broker/internal/guard"
)

// Sizes overrides the thresholds of an Index, for simulation. A zero field selects the
// constant of the same name.
type Sizes struct {
	BlockSegments, MinSegment, MaxSegment, HotChunks uint16

	Guards *guard.Counts // may be nil
}

func (s Sizes) blockSegments() int { return cmp.Or(int(s.BlockSegments), blockSegments) }
func (s Sizes) minSegment() uint64 { return cmp.Or(uint64(s.MinSegment), minSegment) }
func (s Sizes) maxSegment() int    { return cmp.Or(int(s.MaxSegment), maxSegment) }
func (s Sizes) hotChunks() int     { return cmp.Or(int(s.HotChunks), hotChunks) }
