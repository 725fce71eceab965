package storage

import (
	"testing"

	"pestle/broker/step"
)

const extendedSize = 1 << 20

// fullWriter returns a Writer whose current file has no room, and whose next file cannot be created.
func fullWriter() *Writer {
	w := &Writer{Loop: &step.Loop{}, Files: []*File{{Seq: 1, Size: extendedSize}}, At: extendedSize - sealSize, Why: "no space left on device"}
	w.Config.FileSize = extendedSize
	return w
}

// asksDisk calls ExtendFor, and reports whether that has requested a write.
func asksDisk(w *Writer, size int64) bool {
	var fx step.Effects
	w.ExtendFor(size, &fx)
	return len(fx.List) > 0
}

func TestExtensionGivesRoomOnlyOnceItIsWritten(t *testing.T) {
	const size = 300 << 10
	w := fullWriter()
	if !asksDisk(w, size) || w.SparesHalfOfReserve(size) || asksDisk(w, size) {
		t.Fatal("want one write, and no room before it has ended")
	}
	w.Extended(step.Event{})
	if !w.SparesHalfOfReserve(size) || asksDisk(w, size) {
		t.Errorf("the room is %d bytes after an extension for %d", w.Room(), size)
	}
}

func TestRefusedExtensionIsRepeatedOnlyWithTheNextTryToCreateAFile(t *testing.T) {
	const size = 300 << 10
	w := fullWriter()
	w.At -= w.reserve() / 2 // The reserve needs no refill.
	asksDisk(w, size)
	w.Extended(step.Event{Failed: true})
	if w.SparesHalfOfReserve(size) || asksDisk(w, size) {
		t.Error("a refused extension gives room, or is repeated at once")
	}
	if !asksDisk(w, size/2) {
		t.Fatal("a refused extension holds up a smaller one")
	}
	w.Extended(step.Event{Failed: true})
	w.extendIfSpent(&step.Effects{})
	if !asksDisk(w, size) {
		t.Error("a refused extension is never repeated")
	}
}

func TestExtendedFileCanBeRecycled(t *testing.T) {
	w := fullWriter()
	for asksDisk(w, 100<<10) {
		w.Extended(step.Event{})
		w.At += 100 << 10
	}
	if f := w.Current(); f.Size < extendedSize*7/4 || !w.canRecycle(f) {
		t.Errorf("the file has stopped growing at %d bytes", f.Size)
	}
}
