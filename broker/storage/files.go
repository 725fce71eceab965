package storage

import (
	"fmt"

	"pestle/broker/step"
)

const (
	createRetry    = 1000 * step.Millisecond // until a file that could not be made is tried again
	createPatience = 2000 * step.Millisecond // that a file may take when records wait for it
	sizeSteps      = 8                       // a file is so many times this part of the usual size, or more
)

// CreateAhead asks for the next file once half of the current one is used, or others wait for
// it: a small one that was made before FileSize was raised has little room from the beginning.
func (w *Writer) CreateAhead(fx *step.Effects) {
	if 2*(w.At+w.openLen) >= w.Current().Size || 2*w.Current().Live >= w.mostMessages() || w.Short() {
		w.Create(fx)
	}
}

// Await is Create for records that can go nowhere else.
func (w *Writer) Await(fx *step.Effects) {
	if w.Create(fx); w.lacking == 0 && w.creating != 0 {
		w.lacking = w.Now.Mono
	}
}

// Create asks for the next file, if it is neither there nor asked for.
func (w *Writer) Create(fx *step.Effects) {
	if w.next != nil || w.creating != 0 || w.retry.IsSet() {
		return
	}
	if w.recyclable != nil {
		w.recycle(fx)
		return
	}
	w.creating = w.Token()
	w.making = &File{Seq: w.Current().Seq + 1, Size: w.nextSize()}
	fx.Add(step.Effect{Kind: step.FxCreate, File: w.making.Seq, N: w.making.Size, Token: w.creating})
}

// nextSize is how large the next file is to be: what it begins with may be
// twice as much as what this one does. In steps, so that a file can follow one
// that began with a little less.
func (w *Writer) nextSize() int64 {
	stride := w.Config.FileSize / sizeSteps
	return (w.Config.FileSize + 2*w.checkpointLen + stride - 1) / stride * stride
}

// recycle makes the recyclable file the next one: no zeros have to be written for it.
func (w *Writer) recycle(fx *step.Effects) {
	from := w.recyclable
	w.creating, w.recyclable = w.Token(), nil
	w.making = &File{Seq: w.Current().Seq + 1, Size: from.Size}
	fx.Point(step.PointFileRecycled)
	fx.Add(step.Effect{Kind: step.FxRecycle, From: from.Seq, File: w.making.Seq, Data: w.header(w.making), Token: w.creating})
}

// Created notes how an FxCreate went.
func (w *Writer) Created(now step.Time, ev step.Event, fx *step.Effects) {
	if ev.Token != w.creating {
		panic(fmt.Sprintf("storage: a file is created that was not asked for: token %d, not %d", ev.Token, w.creating))
	}
	w.creating, w.lacking = 0, 0
	if len(w.Files) == 0 {
		if ev.Failed {
			w.Exit(fx, "the first journal file cannot be made: "+ev.Text)
			return
		}
		w.enter(w.making, fx)
		w.making = nil
		return
	}
	if ev.Failed {
		if w.Why == "" {
			fx.Log(step.Error, "no room for the next journal file; publishes are refused when the current one is full, until it can be made: %s", ev.Text)
		}
		w.Why = ev.Text
		w.Deadlines.Set(&w.retry, now.Mono+createRetry, createTimer{w})
		return
	}
	if w.Why != "" {
		fx.Log(step.Info, "the next journal file was made: publishes are accepted again")
	}
	w.Why = ""
	w.next, w.making = w.making, nil
}

// createTimer is due when a failed FxCreate is to be tried again.
type createTimer struct{ w *Writer }

func (t createTimer) Expire(_ step.Time, fx *step.Effects) { t.w.Create(fx) }

// Close ends the journal, of which everything was written, with a durable mark.
func (w *Writer) Close(now step.Time, fx *step.Effects) {
	if w.IsEmpty() {
		return // nothing was ever written to the journal
	}
	if !w.marked {
		w.mark(now, fx)
	}
	if w.durable != w.end() {
		w.sync(fx)
	}
}

// Retire puts the oldest files aside that nothing needs any more, once the
// journal is durable without them: the next file with the state it begins with,
// and that the entries by which the last messages were finished are committed.
// The newest of them is kept for the file to come: an older one would leave a
// hole in the journal.
func (w *Writer) Retire(fx *step.Effects) {
	for len(w.Files) > 1 && w.Files[0].Live == 0 && w.Files[0].noted {
		if w.durable.File < w.Files[1].Seq || w.durableBatch < w.Files[0].freed {
			return
		}
		w.dropRecyclable(fx)
		w.recyclable, w.Files = w.Files[0], w.Files[1:]
		if !w.suits(w.recyclable) {
			w.dropRecyclable(fx)
		}
		w.recycleNext(fx)
	}
}

// suits reports that a file has about the size that the next one is to have. On a full disk
// a smaller one does: somebody else may take the room that its removal leaves.
func (w *Writer) suits(f *File) bool {
	least := w.nextSize()
	if w.Why != "" {
		least -= w.Config.FileSize / 4
	}
	return least <= f.Size && f.Size <= 2*w.nextSize()
}

// dropRecyclable removes the file that was kept.
func (w *Writer) dropRecyclable(fx *step.Effects) {
	if w.recyclable == nil {
		return
	}
	fx.Point(step.PointFileRemoved)
	fx.Add(step.Effect{Kind: step.FxRemove, File: w.recyclable.Seq})
	w.recyclable = nil
}

// recycleNext makes the recyclable file the next one as soon as there is one, if
// there is no next.
func (w *Writer) recycleNext(fx *step.Effects) {
	if w.recyclable != nil && w.next == nil && w.creating == 0 {
		w.Deadlines.Cancel(&w.retry) // it takes no room
		w.recycle(fx)
	}
}
