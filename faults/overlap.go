package faults

// Stacks reports whether a fault with Fault.Overlap can join another fault on one process,
// given their kinds. A process can have a kill, stop, power loss or pause, a disk fault and
// any number of network faults at once. A stuck disk is excluded, because a process that
// waits for it cannot exit.
func Stacks(a, b Kind) bool {
	x, okA := layerOf(a)
	y, okB := layerOf(b)
	return Together(a, b) || okA && okB && (x != y || x == OfNetwork)
}

// layerOf returns the class of a fault kind, and whether such a fault is independent of the
// faults of other classes on the same process.
func layerOf(k Kind) (Class, bool) {
	if k == Command { // the user's program may act on a broker in any state
		return Class(Command), true
	}
	switch spec, _ := Find(k); spec.Class {
	case OfProcess:
		return OfProcess, k == Kill || k == Stop || k == PowerLoss || k == Pause
	case OfDisk, OfNetwork:
		return spec.Class, k != DiskStuck
	}
	return "", false
}

// Elapse tells the Scheduler that d ns have passed while the plan's clock was stopped. The
// delays of triggered faults, of aimed ones and of retries keep running during that time.
func (s *Scheduler) Elapse(d int64) {
	for i := range s.items {
		it := &s.items[i]
		if it.retryAt -= d; it.state == armed && it.fault.Anchor.After != nil && it.due > s.now {
			it.due = max(s.now, it.due-d)
		}
		if it.aimedAt > s.now {
			it.aimedAt = max(s.now, it.aimedAt-d)
		}
	}
}

// Pending reports whether a fault of a group or an episode has yet to start, although its trigger has
// fired or its start time is earlier than the given time.
func (s *Scheduler) Pending(before int64) bool {
	for i := range s.items {
		if s.items[i].pending(before) {
			return true
		}
	}
	return false
}

// DropPending gives up the faults for which Pending returns true.
func (s *Scheduler) DropPending(before int64) {
	for i := range s.items {
		if it := &s.items[i]; it.pending(before) {
			it.state, it.reason = dropped, s.whyMissed(it)
		}
	}
}

func (it *item) pending(before int64) bool {
	return it.state == armed && it.fault.isSequenced() && (it.fault.Anchor.After != nil || it.due < before)
}
