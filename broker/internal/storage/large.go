package storage

import (
	"pestle/broker/state"
	"pestle/broker/step"
)

// A record that is not much smaller than a journal file does not simply make its file grow,
// because a write that finds the disk full is fatal. The Writer first creates a file that
// has room for the record. If that fails, a publish is refused like any other on a full
// disk.

// LargeRecord is the size in bytes above which a record gets a file made for it. It leaves
// room for the headers of a publish of 8 MiB.
const LargeRecord = 9 << 20

// AdmitsLarge returns whether the journal has room for a single record of the given size.
// After the result Wait, Await creates a file that is large enough.
func (w *Writer) AdmitsLarge(size int64) Admission {
	switch {
	case size <= LargeRecord, w.Room()-size >= w.reserve(), w.next != nil && w.next.Size >= size+w.reserve():
		return Admitted
	case w.Why != "":
		return Full
	}
	w.expect(size)
	return Wait
}

// expectedRecords holds the sizes of the large records that wait for the next file, or 0.
// Compaction gets room of its own, because a stream of publishes would otherwise take it all.
type expectedRecords struct {
	entry, move int64
	least       int64 // the least size of the next file; see AwaitRoom
}

func (x expectedRecords) size() int64 { return x.entry + x.move }

// awaitsLargeMove reports whether the current round of compaction has a large message that
// must wait for the next file, and if so requests that file.
func (w *Writer) awaitsLargeMove() bool {
	size := int64(0)
	for i := range w.compaction.round {
		size += int64(w.compaction.round[i].Size) + state.CopyOverhead
	}
	last := len(w.compaction.round) - 1 // A large message always ends its round.
	if last < 0 || w.compaction.round[last].Size <= LargeRecord || w.Room()-size >= w.reserve() || w.diskFull() {
		return false
	}
	w.expected.move = size + w.reserve()
	w.wantFile()
	return true
}

// expect notes that a record of the given size waits for room in the next file.
func (w *Writer) expect(size int64) {
	if size > LargeRecord {
		w.expected.entry = max(w.expected.entry, size+w.reserve())
	}
}

// dropSmallFiles removes the prepared files that are too small for the expected record.
func (w *Writer) dropSmallFiles(fx *step.Effects) {
	least := max(w.expected.size(), w.expected.least)
	if w.recyclable != nil && w.recyclable.Size < least {
		w.dropRecyclable(fx)
	}
	if w.next != nil && w.next.Size < least && !w.sealing {
		fx.Add(step.Effect{Kind: step.FxRemove, File: w.next.Seq})
		w.next = nil
		w.Progressed() // The current file may take records again; see Room.
	}
}

// finishedSize returns the approximate total size of all files but the current one.
func (w *Writer) finishedSize() int64 {
	files := w.Files[:len(w.Files)-1]
	if span := [2]uint64{w.Files[0].Seq, w.Current().Seq}; span != w.oversize.span {
		w.oversize.span, w.oversize.bytes = span, 0
		for _, f := range files {
			if extra := f.Size - w.Config.FileSize; extra > LargeRecord {
				w.oversize.bytes += extra
			}
		}
	}
	return int64(len(files))*w.Config.FileSize + w.oversize.bytes
}

// oversize caches by how many bytes the files made for large records exceed the usual size.
type oversize struct {
	span  [2]uint64 // the oldest and the current file when the bytes were counted
	bytes int64
}
