package trials

import "pestle/faults"

// This file serves plans that list their faults.

// Starting reports whether a process is an instance that has not begun to work since its start.
func (r *runner) Starting(process string) bool {
	in := r.fleet.instance(process)
	return in != nil && !in.working
}

// Prepare makes the runner busy until a listed fault would test something. A store must have had
// a recent effect. An instance must have started to work, and must have recovered from earlier
// outages before a restart can hide that it has not. overlaps says whether another fault is active.
func (r *runner) Prepare(f faults.Fault, overlaps bool) {
	var tasks []task
	spec, _ := faults.Find(f.Kind)
	switch in := r.fleet.instance(f.Target); {
	case r.recovery.stalled:
	case r.fleet.isStore(f.Target):
		before := r.inputs.Done
		tasks = append(tasks, r.within(r.fleet.patience(), func() bool { return r.inputs.Done > before }))
	case in != nil:
		if r.fleet.disturbed && spec.Ends && !overlaps {
			tasks = append(tasks, r.recovery.checkRecovery(false))
		}
		if len(tasks) > 0 || !in.working {
			tasks = append(tasks, r.within(r.fleet.patience(), func() bool { return in.working }), decide(func() task {
				if in.working || r.recovery.stalled {
					return nil
				}
				return r.recovery.checkRecovery(false)
			}))
		}
	}
	if len(tasks) > 0 {
		r.task = inOrder(append(tasks, r.traffic.aim(f.Aim))...)
	}
}

// Finish makes the runner busy with a last check, if some instance has had none since an outage.
func (r *runner) Finish() {
	for _, in := range r.fleet.instances {
		if (r.fleet.disturbed || in.standby) && !r.recovery.stalled {
			r.task = r.recovery.checkRecovery(true)
		}
	}
}
