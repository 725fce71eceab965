package storage

import (
	"testing"

	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

func TestTheNextFileCanWaitOnlyWhileNothingNeedsIt(t *testing.T) {
	const size = 16 << 20
	for name, change := range map[string]func(*Writer){
		"":                       func(*Writer) {},
		"the file fills up":      func(w *Writer) { w.At = size * 2 / 3 },
		"it has many messages":   func(w *Writer) { w.Current().Live = w.maxMessages() * 2 / 3 },
		"a record waits":         func(w *Writer) { w.blockedSince = 1 },
		"the disk was full":      func(w *Writer) { w.Why = "no space left on device" },
		"the node is stopping":   func(w *Writer) { w.Stopping = step.Draining },
		"this is the first file": func(w *Writer) { w.Recovered, w.Files = false, nil },
	} {
		w := &Writer{Loop: &step.Loop{}, Files: []*File{{Size: size}}, At: size / 2}
		w.Config.FileSize, w.Recovered, w.Stopping = size, true, step.Serving
		if change(w); w.NextFileCanWait() != (name == "") {
			t.Errorf("%q: NextFileCanWait is %v", name, w.NextFileCanWait())
		}
	}
}

// A file with its most messages has no room while the next file exists. A record that was turned away for that
// reason fits once the next file is dropped, so the step must try it again.
func TestDroppingASmallNextFileIsProgress(t *testing.T) {
	const size = 16 << 10
	w := &Writer{Loop: &step.Loop{}, Files: []*File{{Seq: 1, Size: size}}, At: size / 4, next: &File{Seq: 2, Size: size}}
	w.Config.FileSize = size
	w.Current().Live = w.maxMessages()
	w.expected.least = 2 * size
	record := journal.Record{Payload: make([]byte, 100)}
	if _, fits := w.Put(record); fits {
		t.Fatal("a file with its most messages takes a record")
	}
	before := w.Progress()
	w.Write(step.Time{}, true, true, &step.Effects{})
	if w.Progress() == before {
		t.Error("no progress is reported")
	}
	if _, fits := w.Put(record); !fits {
		t.Error("the record does not fit after the next file was dropped")
	}
}

func TestFetchedMessagesBehindAHeadDoNotEnlargeTheNextFile(t *testing.T) {
	const size = 1 << 20
	nextSizeAfter := func(kind uint8) int64 {
		w := &Writer{Loop: &step.Loop{}}
		w.Config.FileSize = size
		first := journal.Batch{Records: []journal.Record{{Kind: state.RecordIdentity}, {Kind: kind, Payload: make([]byte, size/2)}}}
		if err := w.Found(1, size, []journal.Batch{first}); err != nil {
			t.Fatal(err)
		}
		return w.nextSize()
	}
	for _, kind := range []uint8{state.RecordMessages, state.RecordSnapshot} {
		if got := nextSizeAfter(kind); got > size+size/sizeSteps {
			t.Errorf("after a record of kind %d, the next file has %d bytes", kind, got)
		}
	}
	if got := nextSizeAfter(state.RecordCheckpoint); got < 2*size {
		t.Errorf("after a large checkpoint, the next file has only %d bytes", got)
	}
}
