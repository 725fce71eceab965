package trials

import (
	"cmp"
	"slices"
	"strconv"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services"
)

// This file kills instances at their steps, and under load.

const (
	// headStart lets other threads send what the held thread has passed to them, such as an
	// acknowledgement, before a kill.
	headStart = 250 * millisecond
	// A service gets more kills under load if none could be aimed at its steps.
	timedKills, timedKillsWithoutSteps = 2, 12
)

// crashes lists the trials that kill an instance or hold one of its threads.
type crashes struct{ *bench }

// stepTrials returns the trials at the steps, the quick ones first.
func (c *crashes) stepTrials() (list []*trial) {
	for _, s := range c.steps {
		list = append(list, c.killBefore(s))
		if s.child {
			list = append(list, c.killChild(s))
		}
	}
	for _, s := range c.steps {
		list = append(list, c.killAfter(s))
	}
	return append(list, c.holdTrials()...)
}

// killBefore returns the trial that kills an instance just before a step. It finds out whether
// the input has had its effect by then.
func (c *crashes) killBefore(s step) *trial {
	return c.atStep(appnote.Crash, s, history.AtStepKill, "a crash"+of(s.service), func(t *trial) task {
		heldAt := c.world.Now()
		return inOrder(c.traffic.readEffects(), c.lazily(c.sleep(headStart)), do(func() {
			if in := c.inputs.Get(t.hit.Input); in != nil && (in.EffectAt > 0 || c.traffic.readAt >= heldAt) {
				c.tracer.effectBefore[s.number] = in.EffectAt > 0
				c.tracer.lackedBefore[s.number] = c.inputs.Lacks(in)
				c.testViewsOn(in)
			}
		}), t.killHeld())
	})
}

// killAfter returns the trial that kills an instance just after a step. That also comes before
// whatever the tracer cannot see, such as a write through mmap. It equals the kill before the next
// step if the same thread makes that step, and the effect does not appear between the two.
func (c *crashes) killAfter(s step) *trial {
	t := c.atStep(appnote.Crash, s, history.AtStepKillAfter, "", func(t *trial) task {
		return inOrder(c.command(Pass, ""), c.sleep(headStart), t.killHeld())
	})
	t.what = "a crash" + of(s.service) + " just after " + c.steps.nameOf(s)
	own := c.steps.of(s.service)
	if i := slices.Index(own, s) + 1; i < len(own) && own[i].continues {
		t.needless = func() bool {
			before, knownBefore := c.tracer.effectBefore[s.number]
			after, knownAfter := c.tracer.effectBefore[own[i].number]
			return knownBefore && knownAfter && before == after
		}
	}
	return t
}

// killChild returns the trial that kills only the process that makes a step.
func (c *crashes) killChild(s step) *trial {
	return c.atStep(appnote.Crash, s, history.AtStepKillProcess, "a crash of one child process"+of(s.service), func(t *trial) task {
		return inOrder(c.sleep(headStart), c.command(KillProcess, ""), c.within(second, func() bool {
			if c.tracer.childKilled {
				t.struck()
			}
			return c.tracer.childKilled
		}))
	})
}

// restartTrials returns a graceful stop and some kills of each service under load.
func (c *crashes) restartTrials() (list []*trial) {
	standard := c.plan.Standard
	for _, service := range c.fleet.services() {
		steps := c.steps.of(service)
		stop := c.underLoad(service, 0, faults.Stop, steps)
		stop.needless = func() bool { return standard.Has(services.StandardDeployments) }
		list = append(list, stop)
		if len(steps) > 0 && c.longWaits().Drain > 0 {
			list = append(list, c.quietCrash(steps[0]))
		}
		for n := 1; n <= timedKillsWithoutSteps; n++ {
			kill := c.underLoad(service, n, faults.Kill, nil)
			kill.needless = func() bool { return n > timedKills && c.coversSteps(service) }
			list = append(list, kill)
		}
	}
	return list
}

// coversSteps reports whether a service has had a fault at a step, or is yet to get its first.
func (c *crashes) coversSteps(service string) bool {
	isPlanned := !c.fleet.tried && len(c.steps.of(service)) > 0
	return isPlanned || slices.Contains(c.tracer.covered, service)
}

// underLoad returns the trial number n that ends an instance of a busy service.
func (c *crashes) underLoad(service string, n int, kind faults.Kind, steps []step) *trial {
	class, what := appnote.Crash, "a crash"
	if kind == faults.Stop {
		class, what = appnote.Deployment, "a graceful stop"
	}
	name := "restart/" + cmp.Or(service, string(faults.Application)) + "/" + strconv.Itoa(n)
	t := c.newTrial(class, name, what+of(service)+" under load")
	t.run = c.lazily(inOrder(t.getBusy(steps), decide(func() task {
		own := c.fleet.of(service)
		return t.strike(kind, inOrder(), cmp.Or(t.hit.Instance, own[(n+1)%len(own)].name))
	})))
	return t
}

// quietCrash returns the crash that shows whether a service takes up abandoned work without having other
// work. Each crash at a step shows that.
func (c *crashes) quietCrash(s step) *trial {
	t := c.atStep(appnote.Crash, s, appnote.QuietKill, "a crash"+of(s.service)+" on a quiet queue", func(t *trial) task {
		return inOrder(c.sleep(headStart), t.killHeld())
	})
	t.needless = func() bool { return c.plan.Standard.Has(services.StandardSteps) }
	return t
}
