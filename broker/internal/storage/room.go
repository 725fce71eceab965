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
