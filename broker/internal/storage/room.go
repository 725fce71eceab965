package storage

import "pestle/broker/step"

// The next file may turn out not to fit on the disk. Records that add messages are therefore admitted only
// into room that exists: in the current file, or in a next file that has been created. Either way they leave
// the reserve free for the records that free messages.

// Admission says whether the journal can accept a record now, later or not at all.
type Admission uint8

// The results of Writer.Admits.
const (
	Admitted Admission = iota
	Wait               // no room until the next file has been created
	Full               // no room, and the next file cannot be created
)

// kept returns the number of bytes that records which add messages must leave free.
func (w *Writer) kept() int64 { return w.reserve() + w.MoveRoom() + w.ForSnapshots }

// Admits returns whether the journal has room for size bytes of records without using the
// space that is reserved for a full disk. Records that free messages may use that space,
// and need no such check. The callback returns the bytes of the entries that the next file would repeat.
func (w *Writer) Admits(size int64, carried func() int64) Admission {
	switch {
	case !w.sealing && w.Room()-size >= w.kept():
		return Admitted
	case w.next != nil && w.next.Size >= w.sizeFor(size+carried()):
		return Admitted
	case w.Why != "":
		return Full
	}
	return Wait
}

// sizeFor returns the least size of a next file that admits the given bytes of entries.
func (w *Writer) sizeFor(entries int64) int64 { return w.stateLen() + entries + w.kept() }

// stateLen returns the size of the current file's head without the entries that it repeats.
func (w *Writer) stateLen() int64 { return w.checkpointLen - w.carriedLen }

// AwaitRoom is like Await, but makes sure that the next file admits the given bytes of entries.
func (w *Writer) AwaitRoom(entries int64, fx *step.Effects) {
	w.expected.least = max(w.expected.least, w.sizeFor(entries))
	w.Await(fx)
}

// Fits reports whether the current file has room for size bytes, unless the next file exists or may still be created.
func (w *Writer) Fits(size int64) bool { return w.next != nil || w.Why == "" || w.Room() >= size }

// SparesHalfOfReserve reports whether size bytes leave half of the reserve free, unless the next file exists.
func (w *Writer) SparesHalfOfReserve(size int64) bool {
	return w.next != nil || w.Room()-size >= w.reserve()/2
}

// extension is a request to lengthen a file.
type extension struct {
	token    uint64 // 0 if no request is outstanding
	file     *File
	from, to int64
}

// extendIfSpent lengthens the current file a little if its reserve is nearly spent and the next file cannot be
// created. The disk usually has that much left. A file grows by at most a quarter of the usual size in this way.
func (w *Writer) extendIfSpent(fx *step.Effects) {
	f := w.Current()
	if w.extension.token != 0 || w.Room() >= w.reserve()/4 || f.extended >= w.Config.FileSize/4 {
		return
	}
	from := max(f.Size, w.At)
	w.extension = extension{token: w.Token(), file: f, from: from, to: from + w.reserve()/2}
	fx.Add(step.Effect{Kind: step.FxWrite, File: f.Seq, Offset: from, Data: make([]byte, w.reserve()/2), Token: w.extension.token})
}

// Extended handles the result of the write with which extendIfSpent has lengthened a file.
func (w *Writer) Extended(ev step.Event) {
	x := w.extension
	w.extension = extension{}
	if !ev.Failed {
		x.file.Size = x.to
		x.file.extended += x.to - x.from
	}
}
