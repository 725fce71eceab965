package trials

import (
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/form"
	"pestle/services/internal/inputs"
)

// This file holds a thread at a step.

// holdTrials returns the holds before each request.
func (c *crashes) holdTrials() (list []*trial) {
	for _, request := range c.tracer.requests() {
		killed, resumed := c.holds(request[0])
		list = append(list, killed, resumed)
	}
	return list
}

// holds returns the trials that hold a thread while further inputs arrive. Meanwhile other
// threads may commit the input's offset, which a kill turns into a loss. Or the broker may deliver
// the input again, which becomes a repeat when the thread goes on.
func (c *crashes) holds(s step) (killed, resumed *trial) {
	stall := describeStall(s, c.plan.Standard.Hold)
	resumed = c.atStep(appnote.Crash, s, history.AtStepHold, stall, func(t *trial) task {
		h := t.beginHold(s)
		return inOrder(h.feed(), h.untilLeaseEnds(t), do(t.struck))
	})
	killed = c.atStep(appnote.Crash, s, history.AtStepHoldKill, stall+" and then a crash", func(t *trial) task {
		h := t.beginHold(s)
		return inOrder(h.feed(), decide(func() task {
			c.tracer.threaded[s.service] = c.tracer.threaded[s.service] || c.tracer.overtaken
			if c.tracer.overtaken || c.plan.Standard.Only != "" {
				return t.killHeld()
			}
			// Nothing has changed, so a kill would only repeat an earlier trial.
			resumed.hit = t.hit
			t.done = true
			return inOrder(h.untilLeaseEnds(resumed), do(resumed.struck))
		}))
	})
	resumed.needless = func() bool { return resumed.done }
	return killed, resumed
}

func describeStall(s step, length int64) string {
	return "a stall of one thread" + of(s.service) + " for " + form.FormatDuration(length)
}

// hold is the time for which one thread is held.
type hold struct {
	*longWait
	step     step
	input    *inputs.Input // nil if it is unknown
	handlers int           // the number of the step's instances that had handled the input when the hold began
	isAlone  bool          // the hold may be extended, and no other instance can take the input
	goesOn   bool          // only the call is held back, so the thread may go on to the effect
}

func (t *trial) beginHold(s step) *hold {
	h := &hold{longWait: t.beginWait(appnote.HoldWait, t.plan.Standard.Hold, t.plan.Standard.Long.Hold), step: s, input: t.inputs.Get(t.hit.Input)}
	if lease, known := t.tracer.leases[s.service]; known {
		h.long = min(h.long, lease)
	}
	held := t.fleet.instance(t.hit.Instance)
	h.isAlone = h.long > h.usual && held != nil && len(t.fleet.rivals(held)) == 0
	if h.input != nil {
		h.handlers = h.fleet.countHandlers(h.input, s.service)
	}
	return h
}

// feed returns the task that lasts for the plan's hold, while further inputs arrive.
func (h *hold) feed() task {
	if h.isAlone { // the instance is still connected
		h.world.Do(Command{Kind: InspectHold})
	}
	if !h.world.Skips() {
		return h.traffic.feeding(h.sleep(h.usual))
	}
	busy := min(h.usual, commitTime)                   // later inputs would show nothing new, and keep the jumps short
	interval := max(firstInterval, h.traffic.handling) // the effects are not read meanwhile, so they cannot set the pace
	return inOrder(h.traffic.pacing(interval, h.sleep(busy)), h.quietly(h.sleep(h.usual-busy)))
}

// redelivered reports whether another instance has handled the input, or the input has had an effect
// that the steps before the hold do not explain.
func (h *hold) redelivered() bool {
	explained := 1
	if had, known := h.tracer.effectBefore[h.step.number]; known && !had && !h.goesOn {
		explained = 0
	}
	return h.input != nil && (h.fleet.countHandlers(h.input, h.step.service) > h.handlers || h.input.Effects > explained)
}

// hasOutlastedLease reports whether the input has been delivered again, or the broker has taken it back from
// an only consumer that can do nothing until the hold ends.
func (h *hold) hasOutlastedLease() bool {
	othersWait := h.input != nil && h.inputs.NewestDone <= h.input.Number // the tracer may not see all work
	return h.redelivered() || h.isAlone && h.tracer.blocked && othersWait
}

// inspecting returns the task that has an only consumer inspected at growing intervals while t runs.
func (h *hold) inspecting(t task) task {
	if !h.isAlone {
		return t
	}
	pause := commitTime
	inspections := repeat(func(int) task {
		rest := h.sleep(pause)
		pause = min(2*pause, longestSurveyPause)
		return inOrder(h.command(InspectHold, ""), rest)
	})
	return func() bool { return t() || inspections() }
}

// untilLeaseEnds returns the task that extends the hold until the input has been delivered again,
// and describes the trial accordingly. The service's later holds are then no longer than this one
// needed to be. If the input never comes again, they are not extended at all.
func (h *hold) untilLeaseEnds(t *trial) task {
	isOver := func() bool { return h.hasOutlastedLease() || h.over() }
	extension := inOrder(h.command(ReadPromptly, ""), h.quietly(h.announcing("a second delivery of the held input", h.inspecting(isOver))), decide(func() task {
		t.what = describeStall(h.step, (h.world.Now()-h.began)/second*second) + " " + h.steps.place(h.step)
		if !h.redelivered() {
			return nil
		}
		return h.lazily(h.sleep(h.traffic.slowInput())) // for the effect of the second delivery
	}))
	return inOrder(decide(func() task {
		if h.long <= h.usual || h.redelivered() {
			return nil
		}
		return extension
	}), do(func() {
		if _, known := h.tracer.leases[h.step.service]; !known {
			h.tracer.leases[h.step.service] = h.lease()
		}
	}))
}

// lease returns a time that outlasts the lease which a finished hold has shown, or 0 if it showed none.
func (h *hold) lease() int64 {
	if !h.hasOutlastedLease() {
		return 0
	}
	return h.world.Now() - h.began
}
