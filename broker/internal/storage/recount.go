package storage

import (
	"fmt"
	"iter"

	"pestle/broker/index"
	"pestle/broker/journal"
)

// These fields are not totals. Times: Writer.syncStarted, Writer.logBase, Writer.monoBase,
// Writer.wallBase, compaction.since. Reset with each file or round: Writer.At,
// Writer.checkpointLen, Writer.carriedLen, File.extended, compaction.todo, compaction.size, compaction.traffic, compaction.tries.
// Measured every second: Writer.ForSnapshots. Set for each entry: Writer.entrySize.

// Miscounted checks the Writer's running totals against a recount of the given indexes,
// which must be all of the node's. It describes the first mismatch, or returns "" if there
// is none.
func (w *Writer) Miscounted(indexes iter.Seq2[Key, *index.Index]) string {
	if w.compaction.reads < 0 || w.compaction.reads > len(w.reads) {
		return fmt.Sprintf("compaction waits for %d reads, but %d are outstanding", w.compaction.reads, len(w.reads))
	}
	open := int64(0)
	for _, r := range w.open {
		open += r.Size()
	}
	if open != max(0, w.openLen-journal.BatchHeaderSize) {
		return fmt.Sprintf("the records of the next batch have %d bytes, but the counter says %d with the header", open, w.openLen)
	}
	if wrong := w.miscountedFiles(indexes); wrong != "" {
		return wrong
	}
	return w.Cache.Miscounted(func(yield func(*index.Index) bool) {
		for _, l := range indexes {
			if !yield(l) {
				return
			}
		}
	})
}

// miscountedFiles checks that each file's totals equal its messages in the indexes plus
// those that are being moved into it.
func (w *Writer) miscountedFiles(indexes iter.Seq2[Key, *index.Index]) string {
	counted := make([]File, len(w.Files))
	needed := int64(0)
	count := func(file uint64, messages, bytes int64) {
		if i := file - w.Files[0].Seq; i < uint64(len(counted)) {
			counted[i].Live += messages
			counted[i].bytes += bytes
		}
		needed += bytes + messages*indexCost
	}
	for _, l := range indexes {
		l.Tally(count)
	}
	for _, x := range w.compaction.written {
		count(x.Where.File, 1, int64(x.Size))
	}
	for i, f := range w.Files {
		if is := counted[i]; f.Live != is.Live || f.bytes != is.bytes {
			return fmt.Sprintf("journal file %d has %d live messages of %d bytes, but its counters say %d and %d", f.Seq, is.Live, is.bytes, f.Live, f.bytes)
		}
	}
	if needed != w.Needed {
		return fmt.Sprintf("the live messages take %d bytes, but the counter says %d", needed, w.Needed)
	}
	return ""
}

// Leftover describes something that the Writer still holds, or returns "". It must return ""
// soon after the cluster has no clients and no topics.
func (w *Writer) Leftover() string {
	v := &w.compaction
	switch {
	case len(w.reads)+len(v.round)+len(v.written) > 0:
		return fmt.Sprintf("%d reads are outstanding, and %d messages are being moved", len(w.reads), len(v.round)+len(v.written))
	case len(w.holds) > 0:
		return fmt.Sprintf("messages are kept for %d backups", len(w.holds))
	case w.Needed != 0 || w.Cache.Size != 0:
		return fmt.Sprintf("%d bytes count as live and %d as cached", w.Needed, w.Cache.Size)
	case w.Why != "" || w.blockedSince != 0:
		return "the journal still waits for its next file"
	case len(w.Files) > 2:
		return fmt.Sprintf("the journal has %d files", len(w.Files))
	}
	return ""
}

// OwnedFiles returns the number of journal files that should exist on the disk. It is exact
// while no file is being created or removed.
func (w *Writer) OwnedFiles() int {
	n := len(w.Files)
	for _, f := range [...]*File{w.next, w.recyclable, w.pendingFile} {
		if f != nil {
			n++
		}
	}
	return n
}
