package sim

import (
	"fmt"
	"strconv"

	"pestle/broker/step"
	"pestle/history"
	"pestle/history/random"
	"pestle/sim/internal/disk"
	"pestle/sim/internal/simdir"
)

// mountDataDir starts the real data directory code on the broker's simulated disk.
func (b *broker) mountDataDir(now int64) {
	b.dir = b.mount(simdir.Config{
		Disk: b.disk, FileSize: b.config().FileSize,
		Rand: random.New(b.seed, "datadir", b.name, strconv.Itoa(b.incarnations)),
		Wake: func(at int64, w simdir.Worker) {
			b.measureDisk(w, at-b.now())
			b.post(at, evDisk, uint64(w))
		},
		Loaded: func(file uint64, content []byte) {
			b.trace.bytes(content)
			b.traceMoment(now, b.name, history.Moment{Code: history.MomentFileRecovered, What: fmt.Sprintf("recover %d %d bytes", file, len(content))}, "", file)
		},
	})
}

// advanceDisk resumes a disk worker and passes its results to the broker's state machine.
func (b *broker) advanceDisk(now int64, w simdir.Worker) {
	var results []simdir.Result
	func() {
		defer b.recoverPanic(now)
		results = b.dir.Advance(now, w)
	}()
	if !b.watch.over() {
		b.reportViolation(now, b.dir.Violation())
	}
	for i := 0; i < len(results) && b.core != nil; i++ {
		b.completeDiskEffect(now, &results[i])
	}
}

// completeDiskEffect handles the result of one disk effect.
func (b *broker) completeDiskEffect(now int64, r *simdir.Result) {
	out := disk.Outcome{Failed: r.Event.Failed, Text: r.Event.Text}
	if r.Fatal != nil {
		out.Failed, out.Text = true, r.Fatal.Error()
	}
	if changesDisk(r.Effect.Kind) {
		b.traceDisk(now, b.process, &r.Effect, &out)
	}
	if r.Effect.Kind == step.FxRead {
		b.reads--
	}
	if r.Buffer != nil {
		b.readBuffers = append(b.readBuffers, r.Buffer)
	}
	if r.Effect.Kind == step.FxRecycle || r.Effect.Kind == step.FxRemove { // the file's old content is gone
		b.sampleRestartable(now)
	}
	switch {
	case r.Fatal != nil:
		b.exit(now, out.Text)
	case r.Event.Kind != 0:
		b.step(now, r.Event)
	}
}

// releaseReadBuffers lets the disk reuse the buffers of the reads that the core has taken.
func (b *broker) releaseReadBuffers() {
	for _, buffer := range b.readBuffers {
		b.dir.Release(buffer)
	}
	b.readBuffers = nil
}

// startDisk lets the idle disk workers begin their queued effects.
func (b *broker) startDisk(now int64) {
	defer b.recoverPanic(now)
	b.dir.Start(now)
}

// speedUp is called when a slow-disk fault heals. The rest of each system call in progress
// then runs at normal speed.
func (b *broker) speedUp(now, factor int64) {
	if b.core != nil {
		b.dir.SpeedUp(now, factor)
	}
}

// retryStuck retries the system calls that could not start while the disk was stuck.
func (b *broker) retryStuck(now int64) {
	if b.core != nil {
		defer b.recoverPanic(now)
		b.dir.Retry(now)
	}
}

// changesDisk reports whether effects of kind k modify the disk.
func changesDisk(k step.EffectKind) bool {
	switch k {
	case step.FxCreate, step.FxRecycle, step.FxWrite, step.FxSync, step.FxRemove:
		return true
	}
	return false
}

// startChange starts the operation that the effect e requests on a copy of a disk, which
// no broker runs on.
func startChange(d *disk.Disk, e *step.Effect) disk.Outcome {
	switch e.Kind {
	case step.FxCreate:
		return d.Create(e.File, e.N)
	case step.FxRecycle:
		return d.Recycle(e.From, e.File, e.Data)
	case step.FxWrite:
		return d.Write(e.File, e.Offset, e.Data)
	case step.FxSync:
		return d.Sync(e.File)
	}
	return d.Remove(e.File)
}

// changesDiskNow reports whether a write, sync or file operation is in progress.
func (b *broker) changesDiskNow() bool { return b.dir.Busy(simdir.Writer) || b.dir.Busy(simdir.Maker) }
