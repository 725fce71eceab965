package storage

import (
	"testing"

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
