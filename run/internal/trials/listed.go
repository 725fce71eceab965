package trials

import "pestle/faults"

// This file serves plans that list their faults.

// Starting reports whether a process is an instance that has not begun to work since its start.
func (r *Runner) Starting(process string) bool {
	in := r.instance(process)
	return in != nil && !in.working
}

// Prepare makes the Runner busy until a listed fault would test something. A store must have had
// a recent effect. An instance must have started to work, and must have recovered from earlier
// outages before a restart can hide that it has not. overlaps says whether another fault is active.
func (r *Runner) Prepare(f faults.Fault, overlaps bool) {
	var tasks []task
	spec, _ := faults.Find(f.Kind)
	switch in := r.instance(f.Target); {
	case r.stalled:
	case r.isStore(f.Target):
		before := r.effects
		tasks = append(tasks, r.within(r.patience(), func() bool { return r.effects > before }))
	case in != nil:
		if r.disturbed && spec.Ends && !overlaps {
			tasks = append(tasks, r.checkRecovery(false))
		}
		if len(tasks) > 0 || !in.working {
			tasks = append(tasks, r.within(r.patience(), func() bool { return in.working }), decide(func() task {
				if in.working || r.stalled {
					return nil
				}
				return r.checkRecovery(false)
			}))
		}
	}
	if len(tasks) > 0 {
		r.task = inOrder(append(tasks, r.aim(f.Aim))...)
	}
}

// aim returns the task that ends the given time after the next send, or at once for the time 0.
func (r *Runner) aim(after int64) task {
	return decide(func() task {
		if before := r.sent; after > 0 {
			return inOrder(r.within(r.slowInput(), func() bool { return r.sent > before }), r.sleep(after))
		}
		return nil
	})
}

// Finish makes the Runner busy with a last check, if some instance has had none since an outage.
func (r *Runner) Finish() {
	for _, in := range r.instances {
		if (r.disturbed || in.standby) && !r.stalled {
			r.task = r.checkRecovery(true)
		}
	}
}
