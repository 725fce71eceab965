package trials

import (
	"cmp"
	"slices"

	"pestle/faults"
	"pestle/history"
)

// This file does what a deployment does: it stops instances gracefully, and adds one for a while.

// spare is an instance beyond those of the scenario, which runs only during one trial.
type spare struct {
	name, service string
	handled       bool // the tracer has seen it handle an input
}

// services returns the names of the programs that handle inputs.
func (r *Runner) services() (names []string) {
	for _, in := range r.instances {
		names = append(names, in.service)
	}
	return slices.Compact(names)
}

func deploymentName(service, action string) string {
	return "deploy/" + cmp.Or(service, string(faults.Application)) + "/" + action
}

// deploymentTrials returns a graceful stop of each program under steady load, and one at each step.
func (r *Runner) deploymentTrials() (list []*trial) {
	for _, service := range r.services() {
		list = append(list, r.stopUnderLoad(service))
	}
	for _, s := range r.steps {
		stop := r.atStep(s, history.AtStepStop, "a graceful stop"+of(s.service), func(t *trial) task {
			return r.strike(t, faults.Stop, inOrder(), t.hit.Instance)
		})
		list = append(list, stop.optionalIf(!r.isFirst(s, sameService)))
	}
	return list
}

// stopUnderLoad returns the trial that stops an instance while it has work half done, and while
// further inputs arrive. No thread is held, so this also reaches work that makes no write.
func (r *Runner) stopUnderLoad(service string) *trial {
	t := &trial{name: deploymentName(service, "load"), what: "a graceful stop" + of(service) + " under steady load"}
	t.run = r.lazily(r.streaming(func() bool { return t.done }, inOrder(r.getHalfWay(t, service), decide(func() task {
		own := slices.DeleteFunc(slices.Clone(r.instances), func(in *instance) bool { return in.service != service })
		busiest := slices.MaxFunc(own, func(a, b *instance) int { return cmp.Compare(a.handled, b.handled) })
		return r.strike(t, faults.Stop, inOrder(), busiest.name)
	}))))
	return t
}

// getHalfWay returns the task that lasts until a stream of inputs is under way, and its first input
// is unlikely to be finished. It ends when a program takes up a further input.
func (r *Runner) getHalfWay(t *trial, service string) task {
	return inOrder(r.untilAccepted(r.slowInput()), decide(func() task {
		return r.sleep(r.stream(t.name).Between(r.handling/4, r.handling/2))
	}), r.untilTakenUp(service))
}

func (r *Runner) untilAccepted(limit int64) task {
	return decide(func() task {
		before := r.accepted
		return r.within(limit, func() bool { return r.accepted > before })
	})
}

// untilTakenUp returns the task that lasts until a program begins to work on an input. If the tracer
// cannot see that, it lasts until the next input is accepted.
func (r *Runner) untilTakenUp(service string) task {
	latest := func() (number int) {
		for _, in := range r.instances {
			if in.service == service {
				number = max(number, in.handled)
			}
		}
		return number
	}
	return decide(func() task {
		before := latest()
		showsIDs := slices.ContainsFunc(r.stepsOf(service), func(s step) bool { return !s.hidden })
		if !showsIDs {
			return r.untilAccepted(2 * streamInterval)
		}
		return r.within(r.slowInput(), func() bool { return latest() > before })
	})
}

// joinTrials returns, for each program, the trial in which a spare instance joins and leaves under load.
func (r *Runner) joinTrials() (list []*trial) {
	for _, s := range r.spares {
		t := &trial{name: deploymentName(s.service, "join"), what: "the arrival and graceful stop of a further instance" + of(s.service) + " under load"}
		t.run = r.lazily(inOrder(r.join(s), decide(func() task { return r.leave(t, s) })))
		list = append(list, t)
	}
	return list
}

// join returns the task that starts a spare instance under load, and waits until it has got work or
// has exited. A standby does neither.
func (r *Runner) join(s *spare) task {
	const pace = 100 * millisecond
	settled := func() bool { return s.handled || r.world.Presence(s.name) == Gone }
	start := do(func() { r.world.Join(s.name) })
	isStarting := func() bool { return r.world.Presence(s.name) == Starting }
	return decide(func() task {
		r.send(r.burst()) // a start can disturb the work that other instances are doing
		return r.pacing(max(pace, r.handling/2), inOrder(r.untilTakenUp(s.service), start,
			r.within(shareWithin+2*r.startup, func() bool { return settled() || !isStarting() }),
			r.within(shareWithin+r.startup+4*r.handling, settled)))
	})
}

// leave returns the task that stops a spare instance under load. The trial is missed if the instance
// could not start beside the others, as with a fixed port or a lock.
func (r *Runner) leave(t *trial, s *spare) task {
	if s.handled || r.world.Presence(s.name) == Running {
		r.struck(t)
	}
	return r.streaming(func() bool { return r.world.Presence(s.name) == Gone }, inOrder(r.getHalfWay(t, s.service), decide(func() task {
		switch {
		case r.world.Presence(s.name) == Gone:
			return nil
		case t.done:
			return r.strike(t, faults.Stop, inOrder(), s.name)
		}
		stopped := r.inject(faults.Stop, "", s.name)
		return inOrder(stopped.begun, stopped.heal)
	})))
}
