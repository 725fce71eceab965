package sim

import (
	"slices"

	"pestle/broker/step"
	"pestle/sim/disk"
)

// startNextChange starts the next queued operation that modifies the disk, unless one is in
// progress.
func (b *broker) startNextChange(now int64) {
	if b.changing || b.stuck || len(b.changes) == 0 {
		return
	}
	turn := b.pickNextChange()
	e := b.changes[turn]
	out := startChange(b.disk, &e)
	if b.stuck = out.Stuck; out.Stuck {
		return
	}
	b.changes = slices.Delete(b.changes, turn, turn+1)
	b.changing, b.change, b.outcome = true, e, out
	b.completeChangeAt(now + out.Latency)
}

// completeChangeAt schedules the completion of the disk write, sync or file operation in
// progress.
func (b *broker) completeChangeAt(t int64) {
	b.changeDoneAt = t
	b.post(t, evDisk, b.change.Token)
}

// speedUp is called when a slow-disk fault heals. The rest of the disk operation in
// progress then runs at normal speed.
func (b *broker) speedUp(now, factor int64) {
	if b.changing {
		b.completeChangeAt(now + (b.changeDoneAt-now)/factor)
	}
}

// pickNextChange returns the index of the queued disk operation to start next. There are
// two queues, each in order: writes and syncs, and file creations and removals. It picks
// between them at random.
func (b *broker) pickNextChange() int {
	writes := func(e step.Effect) bool { return e.Kind == step.FxWrite || e.Kind == step.FxSync }
	other := slices.IndexFunc(b.changes, func(e step.Effect) bool { return writes(e) != writes(b.changes[0]) })
	if other > 0 && b.rng.Permille(500) {
		return other
	}
	return 0
}

// changesDisk reports whether effects of kind k modify the disk.
func changesDisk(k step.EffectKind) bool {
	switch k {
	case step.FxCreate, step.FxRecycle, step.FxWrite, step.FxSync, step.FxRemove:
		return true
	}
	return false
}

// startChange starts the disk operation that the effect e requests.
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

// completeChange completes the disk write, sync or file operation in progress, if it is
// due, and starts the next one.
func (b *broker) completeChange(now int64) {
	if !b.changing || now < b.changeDoneAt {
		return
	}
	b.disk.Complete()
	b.changing = false
	e, out := b.change, b.outcome
	b.traceDisk(now, b.process, &e, &out)
	if e.Kind == step.FxRecycle || e.Kind == step.FxRemove { // the file's old content is gone
		b.checkRestartable(now)
	}
	answer := step.Event{Token: e.Token, Failed: out.Failed, Text: out.Text}
	switch e.Kind {
	case step.FxCreate, step.FxRecycle:
		answer.Kind = step.EvCreated
	case step.FxSync:
		answer.Kind = step.EvSynced
	default:
		// This failure cannot be reported to the broker's state machine, and continuing on
		// such a disk is unsafe.
		if out.Failed {
			b.exit(now, out.Text)
			return
		}
		b.startNextChange(now)
		return
	}
	b.step(now, answer) // also starts the next queued disk operation, unless the process exits
}

// startRead starts a disk read, which runs concurrently with other disk operations.
func (b *broker) startRead(now int64, e step.Effect) {
	slot := uint64(len(b.reads))
	if last := len(b.free) - 1; last >= 0 {
		slot, b.free = b.free[last], b.free[:last]
	} else {
		b.reads = append(b.reads, read{})
	}
	b.reads[slot] = read{effect: e}
	b.tryRead(now, slot)
}

func (b *broker) tryRead(now int64, slot uint64) {
	r := &b.reads[slot]
	r.outcome = b.disk.Read(r.effect.File, r.effect.Offset, r.effect.N)
	if r.stuck = r.outcome.Stuck; !r.stuck {
		b.post(now+r.outcome.Latency, evRead, slot)
	}
}

func (b *broker) readDone(now int64, slot uint64) {
	r := b.reads[slot]
	b.reads[slot] = read{}
	b.free = append(b.free, slot)
	b.step(now, step.Event{Kind: step.EvRead, Token: r.effect.Token,
		Data: r.outcome.Data, Failed: r.outcome.Failed, Text: r.outcome.Text})
}

// retryStuck retries the operations that could not start while the disk was stuck.
func (b *broker) retryStuck(now int64) {
	if b.core == nil {
		return
	}
	b.stuck = false
	b.startNextChange(now)
	for slot := range b.reads {
		if b.reads[slot].stuck {
			b.tryRead(now, uint64(slot))
		}
	}
}
