package storage

import (
	"fmt"
	"slices"

	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Found registers an existing journal file and its batches during recovery. Files must be
// registered in ascending order.
func (w *Writer) Found(file uint64, size int64, batches []journal.Batch) error {
	if len(w.Files) == 0 {
		if records := batches[0].Records; len(records) == 0 || records[0].Kind != state.RecordIdentity {
			return fmt.Errorf("journal file %d does not start with the node's identity record: keep the data directory and report this as a bug", file)
		}
	}
	w.Files = append(w.Files, &File{Seq: file, Size: size})
	w.checkpointLen, w.carriedLen = 0, 0
	for _, r := range batches[0].Records {
		if r.Kind == state.RecordMessages || r.Kind == state.RecordSnapshot {
			continue // It shares the batch with the file's head, but the next file will not repeat it.
		}
		w.checkpointLen += journal.RecordSize(len(r.Payload))
		if state.IsEntry(r.Kind) {
			w.carriedLen += journal.RecordSize(len(r.Payload))
		}
	}
	w.marked = len(batches[len(batches)-1].Records) == 0
	return nil
}

// PassOver registers an existing journal file that recovery does not read in full, because
// the next file starts with an index (a listing) of its messages.
func (w *Writer) PassOver(file uint64, size int64) {
	w.Files = append(w.Files, &File{Seq: file, Size: size})
}

// Resume prepares to append after the recovered files, and first syncs them. If no files
// were recovered, it starts a new journal.
func (w *Writer) Resume(now step.Time, tail journal.Tail, fx *step.Effects) {
	w.monoBase, w.logBase, w.wallBase = now.Mono, max(0, now.Wall), now.Wall-now.Mono
	// Remove the newest empty file first, so that a crash in between leaves no gap in the
	// file numbers.
	empty := tail.Empty
	if tail.Spare >= w.Config.FileSize {
		w.next = &File{Seq: empty[0], Size: tail.Spare}
		empty = empty[1:]
	}
	for _, seq := range slices.Backward(empty) {
		fx.Add(step.Effect{Kind: step.FxRemove, File: seq})
	}
	if tail.End == (journal.Position{}) {
		w.creating = w.Token()
		w.pendingFile = &File{Seq: 1 + w.Config.Origins.File, Size: w.Config.FileSize}
		fx.Add(step.Effect{Kind: step.FxCreate, File: w.pendingFile.Seq, N: w.pendingFile.Size, Token: w.creating})
		return
	}
	w.logBase = tail.LogTime + max(0, now.Wall-tail.WallTime)
	w.At, w.durable, w.Current().salt = tail.End.Offset, tail.RewriteAt, tail.Salt
	if tail.Torn > 0 {
		fx.Point(step.PointRecoveryTornTail)
		fx.Warn("discarded an unfinished write at the end of the journal; it was never acknowledged",
			step.Int("file", tail.End.File), step.Int("offset", tail.End.Offset), step.Int("bytes", tail.Torn))
	}
	if len(tail.Rewrite) > 0 {
		fx.Point(step.PointRecoveryRewrite)
	}
	if rewrite := append(tail.Rewrite[:len(tail.Rewrite):len(tail.Rewrite)], make([]byte, tail.Torn)...); len(rewrite) > 0 {
		fx.Add(step.Effect{Kind: step.FxWrite, File: tail.End.File, Offset: tail.RewriteAt.Offset, Data: rewrite})
	}
	w.sync(fx)
}
