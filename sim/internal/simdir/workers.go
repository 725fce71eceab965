package simdir

import (
	"iter"
	"slices"

	"pestle/broker/core"
	"pestle/broker/server/datadir"
	"pestle/broker/step"
	"pestle/sim/invariant"
)

// Mounts creates the data directories of one run. The zero value is ready to use.
type Mounts struct{ open []*dir }

// Close closes the directories that are still open, which releases their coroutines.
func (m *Mounts) Close() {
	for _, d := range m.open {
		d.Close()
	}
	m.open = nil
}

// Mount returns the data directory of a broker process that is starting.
func (m *Mounts) Mount(c Config) Dir {
	d := &dir{Config: c}
	d.tuning = datadir.Tuning{OpenFiles: []int{1, 2, 4, 16}[c.Rand.Below(4)], Pause: d.pause}
	if c.Rand.Permille(250) {
		d.tuning.ZeroBlock = c.FileSize/2 - c.Rand.Below(c.FileSize/8+1)
	}
	if c.Rand.Permille(500) {
		d.tuning.LargeSync = 1 << c.Rand.Below(12)
	}
	d.canReserve, d.crowded = c.Rand.Permille(750), c.Rand.Permille(250)
	d.real = datadir.NewTuned(fileSystem{d}, d.report, d.tuning)
	m.open = append(slices.DeleteFunc(m.open, func(d *dir) bool { return d.closed }), d)
	return d
}

// dir implements Dir.
type dir struct {
	Config
	real       *datadir.Disk
	tuning     datadir.Tuning
	canReserve bool // the file system supports preallocation
	crowded    bool // the process sometimes has no free descriptor

	workers [workers]worker
	running *worker // the worker whose coroutine is running; nil during Load
	loading bool    // the recovery is reading the journal
	closed  bool
	spare   []Result // the results that Advance returned last, for reuse

	handles   []*handle // the open descriptors
	abandoned []uint64  // files that were closed with unsynced writes
	violation *invariant.Breach
}

// state says what a suspended worker is waiting for.
type state uint8

const (
	idle    state = iota // an effect
	waiting              // the end of a system call
	stuck                // the end of a Stuck fault
	ended                // nothing: the worker has stopped after an error
)

// worker is the coroutine of one disk worker.
type worker struct {
	resume func() (struct{}, bool)
	stop   func()
	yield  func(struct{}) bool

	state    state
	latency  int64 // duration of the system call that the worker has just begun
	due      int64 // when that call ends
	lastCall int64 // when the previous call ended

	queue      []step.Effect // effects that the worker has not taken yet
	unreported []step.Effect // the rest of the batch in progress
	results    []Result
	failure    error // an injected error that no result has reported yet
}

func (d *dir) Load(r *core.Recovery) error {
	if _, err := datadir.Check(fileSystem{d}); err != nil {
		return err
	}
	d.loading = true
	err := d.real.Load(r)
	d.loading = false
	if err == nil {
		d.checkDescriptors()
	}
	return err
}

func (d *dir) Submit(e step.Effect) {
	w := Maker
	switch e.Kind {
	case step.FxWrite, step.FxSync:
		w = Writer
	case step.FxRead:
		w = Reader
	}
	d.workers[w].queue = append(d.workers[w].queue, e)
}

func (d *dir) Start(now int64) {
	for id := range workers {
		if w := &d.workers[id]; w.state == idle && len(w.queue) > 0 {
			d.runAndWake(now, id)
		}
	}
}

func (d *dir) Retry(now int64) {
	for id := range workers {
		if d.workers[id].state == stuck {
			d.runAndWake(now, id)
		}
	}
}

func (d *dir) Advance(now int64, id Worker) []Result {
	w := &d.workers[id]
	if w.state == waiting && now >= w.due {
		w.lastCall = now
		d.run(now, id)
	}
	clear(d.spare)
	w.results, d.spare = d.spare[:0], w.results
	return d.spare
}

func (d *dir) Release(buffer []byte) { d.real.Release(buffer) }

func (d *dir) LastCall(id Worker) int64 { return d.workers[id].lastCall }

// runAndWake is like run, but also schedules the delivery of results that needed no system
// call.
func (d *dir) runAndWake(now int64, id Worker) {
	if d.run(now, id); len(d.workers[id].results) > 0 {
		d.Wake(now, id)
	}
}

// run resumes a worker until it has to wait again.
func (d *dir) run(now int64, id Worker) {
	w := &d.workers[id]
	if w.resume == nil {
		w.resume, w.stop = iter.Pull(func(yield func(struct{}) bool) {
			w.yield = yield
			d.work(id)
		})
	}
	d.running = w
	w.resume()
	d.running = nil
	switch {
	case w.state == waiting:
		w.due = now + w.latency
		d.Wake(w.due, id)
	case w.state == idle && !d.Busy(Writer) && !d.Busy(Maker) && !d.Busy(Reader):
		d.checkDescriptors()
	}
}

// work is the body of a worker's coroutine.
func (d *dir) work(id Worker) {
	w := &d.workers[id]
	var batch []step.Effect
	for len(w.queue) > 0 || d.suspend(idle) {
		clear(batch)
		batch, w.queue = w.queue, batch[:0]
		w.unreported = batch
		if id == Reader {
			d.real.ExecuteReads(batch)
		} else if !d.real.ExecuteChanges(batch) {
			break
		}
	}
	w.state = ended
}

// suspend returns control to the simulator, and reports whether the process is still alive
// afterwards.
func (d *dir) suspend(s state) bool {
	w := d.running
	if d.closed || w == nil {
		return !d.closed
	}
	w.state = s
	return w.yield(struct{}{})
}

// wait suspends the running worker for the given time in ns.
func (d *dir) wait(latency int64) bool {
	if d.running != nil {
		d.running.latency = latency
	}
	return d.suspend(waiting)
}

// report receives the results of the running worker from the real code.
func (d *dir) report(list ...datadir.Done) {
	if d.closed {
		return
	}
	w := d.running
	effects := w.unreported[:len(list)]
	w.unreported = w.unreported[len(list):]
	for i, done := range list {
		e, last := &effects[i], &effects[len(list)-1]
		w.results = append(w.results, Result{Effect: *e, Event: done.Event, Fatal: done.Fault, Buffer: done.Buffer})
		switch {
		case done.Fault != nil || done.Event.Failed:
			w.failure = nil
		case e == last || e.File != last.File: // a removal may be reported together with the file's re-creation
			d.checkSuccess(e)
		}
	}
	if w.failure != nil {
		d.violate(invariant.DiskSyncs, "the broker ignored the disk error %q", w.failure)
	}
}

func (d *dir) SpeedUp(now, factor int64) {
	for id := range workers {
		if w := &d.workers[id]; w.state == waiting && w.due > now {
			w.due = now + (w.due-now)/factor
			d.Wake(w.due, id)
		}
	}
}

func (d *dir) Busy(w Worker) bool { return d.workers[w].state != idle }

func (d *dir) SyncHangs() bool {
	w := &d.workers[Writer]
	isSync := func(e step.Effect) bool { return e.Kind == step.FxSync }
	return w.state == stuck && (slices.ContainsFunc(w.unreported, isSync) || slices.ContainsFunc(w.queue, isSync))
}

func (d *dir) Violation() *invariant.Breach { return d.violation }

func (d *dir) Close() {
	d.closed = true
	for id := range workers {
		w := &d.workers[id]
		if w.stop != nil {
			w.stop()
		}
		w.state = ended
	}
}
