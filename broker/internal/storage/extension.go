package storage

import "pestle/broker/step"

// A disk on which the next file does not fit usually has some space left. The Writer can use it by lengthening
// the current file with zeros. Unlike a write of records, that write may fail without harm.

// extension tracks the requests to lengthen a file.
type extension struct {
	token   uint64 // 0 if no request is outstanding
	file    *File
	to      int64 // the size of the file if the request succeeds
	bytes   int64 // by which the request lengthens the file
	isSpare bool  // the request refills the reserve
	refused int64 // the fewest bytes that the disk has refused since the last try to create a file, or 0
}

// extendIfSpent lengthens the current file a little if its reserve is nearly spent and the next file cannot be
// created. A file grows by at most a quarter of the usual size in this way.
func (w *Writer) extendIfSpent(fx *step.Effects) {
	w.extension.refused = 0
	if w.extension.token != 0 || w.Room() >= w.reserve()/4 || w.Current().extended >= w.Config.FileSize/4 {
		return
	}
	w.extend(w.reserve()/2, fx)
	w.extension.isSpare = true
}

// ExtendFor lengthens the current file on a full disk, so that SparesHalfOfReserve will hold for size bytes.
// The caller must ask again later. A file grows to at most twice the usual size, so that it can be recycled.
func (w *Writer) ExtendFor(size int64, fx *step.Effects) {
	x := &w.extension
	if !w.diskFull() || x.token != 0 || w.SparesHalfOfReserve(size) {
		return
	}
	slack := w.reserve() / 16 // for the small records that come first
	bytes := size + w.reserve()/2 + slack - w.Room()
	if x.refused != 0 && bytes >= x.refused || w.Current().Size+bytes > 2*w.nextSize() {
		return
	}
	w.extend(bytes, fx)
}

func (w *Writer) extend(bytes int64, fx *step.Effects) {
	f := w.Current()
	from := max(f.Size, w.At)
	w.extension = extension{token: w.Token(), file: f, to: from + bytes, bytes: bytes, refused: w.extension.refused}
	fx.Add(step.Effect{Kind: step.FxWrite, File: f.Seq, Offset: from, Data: make([]byte, bytes), Token: w.extension.token})
}

// Extended handles the result of a write that lengthens a file.
func (w *Writer) Extended(ev step.Event) {
	x := w.extension
	if ev.Failed {
		w.extension = extension{refused: x.bytes}
		return
	}
	w.extension = extension{refused: x.refused}
	x.file.Size = x.to
	if x.isSpare {
		x.file.extended += x.bytes
	}
}
