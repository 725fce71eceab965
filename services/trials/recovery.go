package trials

import (
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/runnote"
)

// This file checks that each instance works again after a fault, without a restart.
//
// One working instance hides the others, and an instance without work may be a healthy standby.
// The check therefore goes from cheap evidence to certain evidence: the tracer sees the instance
// handle an input; or inputs have effects while the other instances are paused; or while they are
// stopped. An instance that fails all three has stalled, unless it only needs the others.

const (
	// shareWithin is the time in which a working instance usually gets one of the inputs.
	shareWithin = 3 * second
	// staleEffects is the time for which effects of earlier work may still be found.
	staleEffects = 2 * second
	// crashLoop is the number of exits after which a check begins although a process is not ready.
	crashLoop = 5
	// backlogRounds limits, in multiples of the usual wait, the wait for a backlog to be worked off.
	backlogRounds = 4
)

// recovery runs those checks.
type recovery struct {
	*bench
	class   appnote.Class // of the latest trial
	stalled bool          // the application, an instance or a broker did not recover
	starved starvation

	stalledAfter int // the number of inputs before the latest check, if the whole application has failed it; otherwise 0
}

func (r *recovery) observe(e *history.Event, note appnote.Note) {
	if n, ok := note.(appnote.Starved); ok {
		r.starved.add(r.world.Now(), n.For)
	}
	if e.Ev == history.Note && e.What == history.NoteStarved {
		r.starved.add(r.world.Now(), runnote.Read[runnote.Starved](e).For)
	}
}

// awaitWork returns the task that waits until a new input has an effect, and stores whether one
// had. Effects of older inputs restart its time limit.
func (r *recovery) awaitWork(limit int64, works *bool) task {
	return decide(func() task {
		began, before := r.world.Now(), r.inputs.Sent
		return r.traffic.feeding(r.within(backlogRounds*limit, func() bool {
			// At a fixed rate of inputs, a slow application may never reach the new ones.
			*works = r.inputs.NewestDone > before || r.plan.Standard == nil && r.inputs.EffectAt > began+staleEffects
			return *works || r.loopsOnBadInput() || r.world.Reached(max(began, r.inputs.EffectAt)+limit)
		}))
	})
}

// awaitRecovery is awaitWork with the patience that a service gets after a fault. That outlasts the
// back-off that a long outage may have caused.
func (r *recovery) awaitRecovery(works *bool) task {
	return decide(func() task {
		before := r.inputs.Sent
		wait := r.beginWait(appnote.RecoveryWait, r.fleet.patience(), r.longWaits().Recovery)
		recovered := func() bool { return *works || r.inputs.NewestDone > before }
		hadItsCPU := r.outlastStarvation()
		extension := r.traffic.feeding(func() bool { return recovered() || r.loopsOnBadInput() || wait.over() && hadItsCPU() })
		lastLook := decide(func() task {
			if recovered() {
				return nil
			}
			return r.traffic.readEffects()
		})
		return inOrder(r.quietly(wait.announcing("the application to work again", inOrder(r.awaitWork(wait.usual, works), extension))), lastLook, do(func() { *works = recovered() }))
	})
}

// checkRecovery returns the task that waits for the processes, and checks them.
func (r *recovery) checkRecovery(thorough bool) task {
	return inOrder(r.awaitProcesses(), r.check(thorough, inOrder()))
}

// awaitProcesses returns the task that lasts until the processes are back after a fault.
func (r *recovery) awaitProcesses() task {
	brokersBack := func() bool { return r.world.Ready(faults.Broker) } // the run gives up on a broker that stays away
	processesBack := r.within(r.fleet.patience(), func() bool { return r.world.Ready(faults.Application) || r.fleet.exits >= crashLoop })
	return r.lazily(inOrder(brokersBack, processesBack, r.fleet.untilAsleep()))
}

// check returns the task that checks the application, and then each instance. Standbys take long to
// check, so only a thorough check includes them. If the application works, undisturbed runs before any
// instance is paused or stopped.
func (r *recovery) check(thorough bool, undisturbed task) task {
	return inOrder(r.command(ReadPromptly, ""), decide(func() task {
		r.stalled = r.world.Broken()
		if r.stalled {
			return nil
		}
		var works bool
		before := r.inputs.Sent
		r.stalledAfter = 0
		r.fleet.disturbed = false
		r.fleet.exits = 0
		r.traffic.checking = true
		return inOrder(r.note(appnote.Checked{}), r.shareOut(), r.awaitRecovery(&works), decide(func() task {
			r.traffic.checking = false
			if works {
				return inOrder(r.note(appnote.Recovered{}), undisturbed, r.checkInstances(before, thorough))
			}
			r.stalled = true
			r.stalledAfter = before
			restart := r.fleet.restart(r.fleet.instances...) // which shows the inputs that were only waiting
			return inOrder(r.note(appnote.Stalled{}), restart, r.traffic.assessFailure())
		}))
	}))
}

// mayNeedRestart reports whether the service does not promise to recover from the latest trial by
// itself. A restart is no cure for a malformed input, which is delivered again.
func (r *recovery) mayNeedRestart() bool {
	return r.class != "" && r.class != appnote.BadInput && !r.plan.Promises(r.class, appnote.Recovery)
}

// shareOut returns the task that sends an input for each rival of an instance, without waiting for the
// effects. The check adds one more, and a single listing then usually shows that all instances work.
func (r *recovery) shareOut() task {
	seesInputs := r.tracer.traced && !slices.ContainsFunc(r.steps, func(s step) bool { return s.hidden })
	rivals := 0
	for _, in := range r.fleet.instances {
		if !in.standby && !in.dependent {
			rivals = max(rivals, len(r.fleet.rivals(in)))
		}
	}
	if !seesInputs || rivals == 0 {
		return inOrder()
	}
	all := r.inputs.Sent + rivals
	return inOrder(do(func() { r.traffic.send(rivals) }), r.within(firstInterval, func() bool { return r.inputs.Sent >= all }))
}

// checkInstances returns the task that requires of each instance the effect of an input whose
// number is above before.
func (r *recovery) checkInstances(before int, thorough bool) task {
	unproven := func(in *instance) bool {
		isDecided := r.stalled || r.loopsOnBadInput()
		return in.proven <= before && len(r.fleet.rivals(in)) > 0 && !in.dependent && (thorough || !in.standby) && !isDecided
	}
	var tasks []task
	if r.tracer.traced {
		tasks = append(tasks, r.traffic.feeding(r.within(shareWithin+r.fleet.startup+4*r.traffic.handling, func() bool { return !slices.ContainsFunc(r.fleet.instances, unproven) })))
	}
	for _, check := range []func(*instance) task{r.checkBesidePaused, r.checkAlone} {
		for _, in := range r.fleet.instances {
			tasks = append(tasks, decide(func() task {
				if !unproven(in) {
					return nil
				}
				return check(in)
			}))
		}
	}
	return inOrder(tasks...)
}

// checkBesidePaused can only clear an instance: a paused one may hold its partitions or a lock.
func (r *recovery) checkBesidePaused(in *instance) task {
	var works bool
	paused := r.inject(faults.Pause, "", namesOf(r.fleet.rivals(in))...)
	return inOrder(paused.begun, r.awaitWork(shareWithin+r.fleet.startup+4*r.traffic.handling, &works), paused.heal, do(func() {
		if works {
			in.proven = r.inputs.Sent
		}
	}))
}

// checkAlone stops the other instances, and waits for this one to take over.
func (r *recovery) checkAlone(in *instance) task {
	var works bool
	others := r.fleet.rivals(in)
	stopped := r.inject(faults.Stop, "", namesOf(others)...)
	return inOrder(
		stopped.begun, r.note(appnote.Checked{Instance: in.name}), r.awaitRecovery(&works),
		decide(func() task {
			for _, each := range append(others, in) {
				each.standby, each.proven = true, r.inputs.Sent // the others are restarted, which leaves nothing to check
			}
			if works {
				return r.note(appnote.Recovered{Instance: in.name})
			}
			return inOrder(r.note(appnote.Stalled{Instance: in.name}), r.fleet.restart(in), r.awaitWork(r.fleet.patience(), &works), stopped.heal, decide(func() task {
				if r.stalled = works; works {
					return nil
				}
				return r.checkDependence(in)
			}))
		}),
		stopped.heal,
	)
}

// checkDependence decides about an instance that does not work alone even after a restart. If it
// has handled inputs before, it must do so again now that the others are back.
func (r *recovery) checkDependence(in *instance) task {
	before := r.inputs.Sent
	excused := func() bool { return in.handled == 0 || in.handled > before }
	return inOrder(r.traffic.feeding(r.within(r.fleet.patience(), excused)), decide(func() task {
		if in.dependent, r.stalled = excused(), !excused(); r.stalled {
			return nil
		}
		return r.note(appnote.Dependent{Instance: in.name})
	}))
}
