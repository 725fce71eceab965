package storage

import (
	"fmt"

	"pestle/broker/step"
)

const (
	createRetry = 1000 * step.Millisecond // delay before a failed file creation is retried
	createGrace = 2000 * step.Millisecond // time that records may wait for the next file before the disk counts as slow
	sizeSteps   = 8                       // file sizes are rounded up to a multiple of FileSize/sizeSteps
)

// CreateAhead requests the next file once the current file is half full or nearly out of
// room. The second case matters for a small file from before FileSize was raised, which has
// little room from the start.
func (w *Writer) CreateAhead(fx *step.Effects) {
	if 2*(w.At+w.openLen) >= w.Current().Size || 2*w.Current().Live >= w.maxMessages() || w.Short() {
		w.Create(fx)
	}
}

// NextFileCanWait reports whether nothing needs the next file yet, and the current one is less
// than five eighths full.
func (w *Writer) NextFileCanWait() bool {
	if !w.Recovered || len(w.Files) == 0 || w.Stopping != step.Serving || w.blockedSince != 0 || w.WantsFile || w.Why != "" || w.Short() {
		return false
	}
	return 8*(w.At+w.openLen) < 5*w.Current().Size && 8*w.Current().Live < 5*w.maxMessages()
}

// Await is like Create, for when records are blocked until the next file exists. It also
// records when the wait began.
func (w *Writer) Await(fx *step.Effects) {
	if w.Create(fx); w.blockedSince == 0 && w.creating != 0 {
		w.blockedSince = w.Now.Mono
	}
}

// Create requests the next journal file, unless it exists, is being created or is waiting
// for a retry.
func (w *Writer) Create(fx *step.Effects) {
	if w.dropSmallFiles(fx); w.next != nil || w.creating != 0 || w.retry.IsSet() {
		return
	}
	if w.recyclable != nil {
		w.recycle(fx)
		return
	}
	w.creating = w.Token()
	w.pendingFile = &File{Seq: w.Current().Seq + 1, Size: max(w.nextSize()+w.expected.size(), w.roundUp(w.expected.least))}
	fx.Add(step.Effect{Kind: step.FxCreate, File: w.pendingFile.Seq, N: w.pendingFile.Size, Token: w.creating})
}

// nextSize returns the size of the next file, which allows for a state twice as large as the current one.
// The entries that a file repeats count only as far as they have left less than a quarter of the current file,
// and not on a full disk.
func (w *Writer) nextSize() int64 {
	size := w.Config.FileSize + 2*w.stateLen()
	if !w.diskFull() {
		size += max(0, w.carriedLen-w.Config.FileSize*3/4)
	}
	return w.roundUp(size)
}

// roundUp rounds the size of a file up, so that a retired file can be recycled even if the state has grown a little.
func (w *Writer) roundUp(size int64) int64 {
	stride := w.Config.FileSize / sizeSteps
	return (size + stride - 1) / stride * stride
}

// recycle reuses an old journal file that is no longer needed as the next file, which
// avoids filling a new file with zeros.
func (w *Writer) recycle(fx *step.Effects) {
	from := w.recyclable
	w.creating, w.recyclable = w.Token(), nil
	w.pendingFile = &File{Seq: w.Current().Seq + 1, Size: from.Size}
	fx.Point(step.PointFileRecycled)
	fx.Add(step.Effect{Kind: step.FxRecycle, From: from.Seq, File: w.pendingFile.Seq, Data: w.header(w.pendingFile), Token: w.creating})
}

// Created handles the completion of an FxCreate or FxRecycle.
func (w *Writer) Created(now step.Time, ev step.Event, fx *step.Effects) {
	if ev.Token != w.creating {
		panic(fmt.Sprintf("storage: unexpected completion of a file creation: got token %d, want %d", ev.Token, w.creating))
	}
	w.creating, w.blockedSince = 0, 0
	if len(w.Files) == 0 {
		if ev.Failed {
			w.Exit(fx, "cannot create the first journal file: "+ev.Text)
			return
		}
		w.enter(w.pendingFile, fx)
		w.pendingFile = nil
		return
	}
	w.resumeCompaction(ev.Failed)
	if ev.Failed {
		w.expected = expectedRecords{} // a file of the usual size may still fit
		if w.Why == "" {
			fx.Error("cannot create the next journal file; publishes are refused once they would use the space reserved for recovery", step.String("error", ev.Text))
		}
		w.Why = ev.Text
		w.extendIfSpent(fx)
		w.Deadlines.Set(&w.retry, now.Mono+createRetry, createTimer{w})
		return
	}
	if w.Why != "" {
		fx.Info("created the next journal file; publishes are accepted again")
	}
	w.Why = ""
	w.next, w.pendingFile = w.pendingFile, nil
}

// createTimer fires when a failed FxCreate should be retried.
type createTimer struct{ w *Writer }

func (t createTimer) Expire(_ step.Time, fx *step.Effects) { t.w.Create(fx) }

// Close ends the journal with an empty batch, which declares all earlier batches durable,
// and syncs it. All records must have been written already.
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

// Retire drops the oldest files that have no live messages. It waits until the journal can
// be recovered without them: the following file's checkpoint must be durable, and so must
// the commit of the entries that finished their last messages. The newest retired file is
// kept for recycling, since keeping an older one would leave a gap in the file numbers.
func (w *Writer) Retire(fx *step.Effects) {
	for len(w.Files) > 1 && w.Files[0].Live == 0 && w.Files[0].noted {
		if w.durable.File < w.Files[1].Seq || w.durableBatch < w.Files[0].freed || w.isHeld() {
			return
		}
		w.dropRecyclable(fx)
		w.recyclable, w.Files = w.Files[0], w.Files[1:]
		w.Progressed()
		if !w.canRecycle(w.recyclable) {
			w.dropRecyclable(fx)
		}
		w.recycleNext(fx)
	}
}

// canRecycle reports whether an obsolete journal file has about the right size to be reused
// as the next file. On a full disk a smaller or larger file is accepted, because another
// process might take the space that removing it would free.
func (w *Writer) canRecycle(f *File) bool {
	usual := w.nextSize()
	if w.diskFull() {
		return usual-w.Config.FileSize/4 <= f.Size && f.Size <= 2*usual
	}
	return usual <= f.Size && f.Size <= usual+w.Config.FileSize/4
}

// dropRecyclable removes the file that was kept for recycling, if there is one.
func (w *Writer) dropRecyclable(fx *step.Effects) {
	if w.recyclable == nil {
		return
	}
	fx.Point(step.PointFileRemoved)
	fx.Add(step.Effect{Kind: step.FxRemove, File: w.recyclable.Seq})
	w.recyclable = nil
}

// recycleNext reuses the obsolete file that was kept for recycling, unless the next file
// already exists or is being created.
func (w *Writer) recycleNext(fx *step.Effects) {
	if w.recyclable != nil && w.next == nil && w.creating == 0 {
		w.Deadlines.Cancel(&w.retry) // recycling needs no free disk space, so do not wait for the retry
		w.recycle(fx)
	}
}
