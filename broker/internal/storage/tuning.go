package storage

import (
	"cmp"

	"pestle/broker/index"
	"pestle/broker/state"
)

// Tuning implements state.Tuner.
func (w *Writer) Tuning() state.Tuning {
	t := &w.Config.Thresholds
	return state.Tuning{
		BlockSpans: t.BlockSpans, BlockValues: t.BlockValues, MaxEnded: t.MaxEnded, MaxProducers: t.MaxProducers, FirstOffset: w.Config.Origins.Offset,
		Index: index.Sizes{
			BlockSegments: uint16(t.BlockSegments), MinSegment: uint16(t.MinSegment),
			MaxSegment: uint16(t.MaxSegment), HotChunks: uint16(t.HotChunks), Guards: w.Config.Guards,
		},
	}
}

// readGap returns the largest gap between two bodies that share a read, in bytes.
func (w *Writer) readGap() int64 { return int64(cmp.Or(w.Config.Thresholds.ReadGap, readGap)) }

// moveBytes returns the size limit of one read or record of compaction.
func (w *Writer) moveBytes() int64 { return int64(cmp.Or(w.Config.Thresholds.MoveBytes, moveBytes)) }
