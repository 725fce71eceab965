package trials

import (
	"cmp"
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/appnote"
)

// This file does what a deployment does: it stops instances gracefully, and adds one for a while.

// spare is an instance beyond those of the scenario, which runs only during one trial.
type spare struct {
	name, service string
	handled       bool // the tracer has seen it handle an input
}

// deployments lists the trials that stop or add an instance.
type deployments struct{ *bench }

func deploymentName(service, action string) string {
	return "deploy/" + cmp.Or(service, string(faults.Application)) + "/" + action
}

// deploymentTrials returns a graceful stop of each program under steady load, and one at each step.
func (d *deployments) deploymentTrials() (list []*trial) {
	for _, service := range d.fleet.services() {
		list = append(list, d.stopUnderLoad(service))
	}
	for _, s := range d.steps {
		stop := d.atStep(appnote.Deployment, s, history.AtStepStop, "a graceful stop"+of(s.service), func(t *trial) task {
			return t.strike(faults.Stop, inOrder(), t.hit.Instance)
		})
		list = append(list, stop.optionalIf(!d.steps.isFirst(s, sameService)))
	}
	return list
}

// stopUnderLoad returns the trial that stops an instance while it has work half done, and while
// further inputs arrive. No thread is held, so this also reaches work that makes no write.
func (d *deployments) stopUnderLoad(service string) *trial {
	t := d.newTrial(appnote.Deployment, deploymentName(service, "load"), "a graceful stop"+of(service)+" under steady load")
	t.run = d.lazily(d.traffic.streaming(func() bool { return t.done }, inOrder(t.getHalfWay(service), decide(func() task {
		busiest := slices.MaxFunc(d.fleet.of(service), func(a, b *instance) int { return cmp.Compare(a.handled, b.handled) })
		return t.strike(faults.Stop, inOrder(), busiest.name)
	}))))
	return t
}

// getHalfWay returns the task that lasts until a stream of inputs is under way, and its first input
// is unlikely to be finished. It ends when a program takes up a further input.
func (t *trial) getHalfWay(service string) task {
	return inOrder(t.traffic.untilAccepted(t.traffic.slowInput()), decide(func() task {
		return t.sleep(t.stream(t.name).Between(t.traffic.handling/4, t.traffic.handling/2))
	}), t.traffic.untilTakenUp(service))
}

// untilTakenUp returns the task that lasts until a program begins to work on an input. If the tracer
// cannot see that, it lasts until the next input is accepted.
func (tr *traffic) untilTakenUp(service string) task {
	latest := func() (number int) {
		for _, in := range tr.fleet.instances {
			if in.service == service {
				number = max(number, in.handled)
			}
		}
		return number
	}
	return decide(func() task {
		before := latest()
		showsIDs := slices.ContainsFunc(tr.steps.of(service), func(s step) bool { return !s.hidden })
		if !showsIDs {
			return tr.untilAccepted(2 * streamInterval)
		}
		return tr.within(tr.slowInput(), func() bool { return latest() > before })
	})
}

// joinTrials returns, for each program, the trial in which a spare instance joins and leaves under load.
func (d *deployments) joinTrials() (list []*trial) {
	for _, s := range d.fleet.spares {
		t := d.newTrial(appnote.Deployment, deploymentName(s.service, "join"), "the arrival and graceful stop of a further instance"+of(s.service)+" under load")
		t.run = d.lazily(inOrder(d.join(s), decide(func() task { return t.leave(s) })))
		list = append(list, t)
	}
	return list
}

// join returns the task that starts a spare instance under load, and waits until it has got work or
// has exited. A standby does neither.
func (d *deployments) join(s *spare) task {
	const pace = 100 * millisecond
	settled := func() bool { return s.handled || d.world.Presence(s.name) == Gone }
	start := do(func() { d.world.Join(s.name) })
	isStarting := func() bool { return d.world.Presence(s.name) == Starting }
	return decide(func() task {
		d.traffic.send(d.traffic.burst()) // a start can disturb the work that other instances are doing
		return d.traffic.pacing(max(pace, d.traffic.handling/2), inOrder(d.traffic.untilTakenUp(s.service), start,
			d.within(shareWithin+2*d.fleet.startup, func() bool { return settled() || !isStarting() }),
			d.within(shareWithin+d.fleet.startup+4*d.traffic.handling, settled)))
	})
}

// leave returns the task that stops a spare instance under load. The trial is missed if the instance
// could not start beside the others, as with a fixed port or a lock.
func (t *trial) leave(s *spare) task {
	if s.handled || t.world.Presence(s.name) == Running {
		t.struck()
	}
	return t.traffic.streaming(func() bool { return t.world.Presence(s.name) == Gone }, inOrder(t.getHalfWay(s.service), decide(func() task {
		switch {
		case t.world.Presence(s.name) == Gone:
			return nil
		case t.done:
			return t.strike(faults.Stop, inOrder(), s.name)
		}
		stopped := t.inject(faults.Stop, "", s.name)
		return inOrder(stopped.begun, stopped.heal)
	})))
}
