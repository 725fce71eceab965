package trials

import (
	"slices"
	"strconv"
	"strings"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/form"
)

// This file learns the steps of an input, and injects faults at them.

const (
	idleSample = 1500 * millisecond
	// Sampling ends after enoughSamples inputs, or after fewestSamples if they have taken sampleTime.
	enoughSamples, fewestSamples, sampleTries = 5, 3, 8
	sampleTime                                = 10 * second
	// reachTries is the number of inputs after which a step counts as not reached.
	reachTries = 8
	// headStart lets other threads send what the held thread has passed to them, such as an
	// acknowledgement, before a kill.
	headStart = 250 * millisecond
	// A hold takes seconds, so a seed draws as many steps for it as fit into holdBudget. It repeats
	// a few of the holds that ended in a kill, and then lets the thread go on.
	holdBudget                     = 36 * second
	fewestHolds, mostRepeatedHolds = 2, 2
)

// tracing is what the tracer has reported.
type tracing struct {
	steps       []step
	learned     bool
	traced      bool          // the tracer has seen an instance handle an input
	held        *appnote.Held // the note about the thread that is being held, or nil
	overtaken   bool          // other threads of the held instance have written since
	childKilled bool          // the process of the held thread has been killed
	aimed       bool          // a trial at a step has begun
	covered     []string      // the services that have had a fault at a step
}

type step struct {
	number             int
	key, service, name string
	child              bool
}

func (r *Runner) observeTracer(note appnote.Note) {
	switch n := note.(type) {
	case appnote.Handled:
		r.traced = true
	case appnote.Step:
		r.steps = append(r.steps, step{number: n.Number, key: n.Key, service: n.Service, name: n.Name, child: n.Child})
	case appnote.Learned:
		r.learned = true
	case appnote.Held:
		r.held = &n
		r.overtaken = false
		r.childKilled = false
	case appnote.ChildKilled:
		r.childKilled = true
	case appnote.Overtaken:
		r.overtaken = true
	}
}

// learn returns the task that sends single inputs to the idle application, to find their steps
// and the time that they take.
func (r *Runner) learn() task {
	var times []int64
	var total int64
	return inOrder(
		r.idle(), r.command(BeginSample, ""), r.sleep(idleSample), r.command(EndSample, ""),
		repeat(func(try int) task {
			if try == sampleTries || len(times) == enoughSamples || len(times) >= fewestSamples && total > sampleTime {
				return nil
			}
			number := r.sent + 1
			r.world.Do(Command{Kind: BeginSample})
			r.send(1)
			return inOrder(r.within(r.slowInput(), func() bool { return r.done >= number }), r.sleep(afterglow), do(func() {
				if in := r.latest; in.number == number && in.effectAt > 0 {
					times, total = append(times, in.effectAt-in.sentAt), total+in.effectAt-in.sentAt
					r.world.Do(Command{Kind: EndSample, Name: in.id})
				}
			}))
		}),
		do(func() {
			if slices.Sort(times); len(times) > 0 {
				r.handling = times[len(times)/2]
			}
		}),
		r.command(Learn, ""), func() bool { return r.learned },
	)
}

// reach returns the task that sends inputs, n at a time, until a thread is held before a step.
// Runner.held is nil afterwards if none got there.
func (r *Runner) reach(s step, n int) task {
	return decide(func() task {
		r.held = nil
		before := r.sent
		// A fault would prove little on a repeated delivery, whose effect may exist already.
		fresh := func() bool {
			return r.held != nil && (r.held.Input == "" || r.byID[r.held.Input] == nil || r.byID[r.held.Input].number > before)
		}
		tries := repeat(func(try int) task {
			if try == reachTries || fresh() {
				return nil
			}
			last := r.sent + n
			r.send(n)
			return r.within(r.slowInput(), func() bool {
				if r.held != nil && !fresh() {
					r.release()
					r.world.Do(Command{Kind: Arm, Name: s.key})
				}
				return r.held != nil || r.done >= last && r.world.Reached(r.effectAt+afterglow)
			})
		})
		return inOrder(r.command(Arm, s.key), tries, do(func() {
			if !fresh() {
				r.release()
			}
		}))
	})
}

func (r *Runner) release() {
	r.held = nil
	r.world.Do(Command{Kind: Release})
}

// stepsOf returns the steps of one service.
func (r *Runner) stepsOf(service string) []step {
	return slices.DeleteFunc(slices.Clone(r.steps), func(s step) bool { return s.service != service })
}

// place says where a step is, such as "after the write to PostgreSQL and before the write to Redis".
func (r *Runner) place(s step) string {
	own := r.stepsOf(s.service)
	if i := slices.Index(own, s); i > 0 {
		return "after " + r.nameOf(own[i-1]) + " and before " + r.nameOf(s)
	}
	return "before " + r.nameOf(s)
}

// nameOf returns a step's name, with its number if its service has several of that name.
func (r *Runner) nameOf(s step) string {
	if slices.ContainsFunc(r.stepsOf(s.service), func(other step) bool { return other != s && other.name == s.name }) {
		return s.name + " (step " + strconv.Itoa(s.number) + ")"
	}
	return s.name
}

// stepTrials returns the trials at the steps, the quick ones first.
func (r *Runner) stepTrials() (list []*trial) {
	for _, s := range r.steps {
		list = append(list, r.atStep(s, history.AtStepKill, "a crash"+of(s.service), func(t *trial) task {
			return inOrder(r.sleep(headStart), r.killHeld(t))
		}))
		// This also comes before whatever the tracer cannot see, such as a write through mmap.
		after := r.atStep(s, history.AtStepKillAfter, "", func(t *trial) task {
			return inOrder(r.command(Pass, ""), r.sleep(headStart), r.killHeld(t))
		})
		after.what = "a crash" + of(s.service) + " just after " + r.nameOf(s)
		list = append(list, after)
		if s.child {
			list = append(list, r.atStep(s, history.AtStepKillProcess, "a crash of one child process"+of(s.service), func(t *trial) task {
				return inOrder(r.sleep(headStart), r.command(KillProcess, ""), r.within(second, func() bool {
					if r.childKilled {
						r.struck(t)
					}
					return r.childKilled
				}))
			}))
		}
	}
	drawn, rng := slices.Clone(r.steps), r.stream("holds")
	for int64(len(drawn)) > max(fewestHolds, holdBudget/r.plan.Standard.Hold) && r.plan.Standard.Only == "" {
		i := int(rng.Below(int64(len(drawn))))
		drawn = slices.Delete(drawn, i, i+1)
	}
	repeats := 0
	for _, s := range drawn {
		list = append(list, r.holds(s, &repeats)...)
	}
	return list
}

// holds returns the trials that hold a thread while further inputs arrive. Meanwhile other
// threads may commit the input's offset, which a kill turns into a loss. Or the broker may deliver
// the input again, which becomes a repeat when the thread goes on.
func (r *Runner) holds(s step, repeats *int) []*trial {
	stall := "a stall of one thread" + of(s.service) + " for " + form.FormatDuration(r.plan.Standard.Hold)
	hold := func() task { return r.feeding(r.sleep(r.plan.Standard.Hold)) }
	resumed := r.atStep(s, history.AtStepHold, stall, func(t *trial) task {
		*repeats++
		return inOrder(hold(), do(func() { r.struck(t) }))
	})
	killed := r.atStep(s, history.AtStepHoldKill, stall+" and then a crash", func(t *trial) task {
		return inOrder(hold(), decide(func() task {
			if r.overtaken || r.plan.Standard.Only != "" {
				return r.killHeld(t)
			}
			// Nothing has changed, so a kill would only repeat an earlier trial.
			resumed.hit, t.done = t.hit, true
			r.struck(resumed)
			return nil
		}))
	})
	resumed.needless = func() bool {
		return resumed.done || *repeats == mostRepeatedHolds || r.plan.Workload.Application.Guarantee == history.EffectsAtLeastOnce
	}
	return []*trial{killed, resumed}
}

// atStep returns the trial that holds a thread before a step, and then runs strike.
func (r *Runner) atStep(s step, action, what string, strike func(*trial) task) *trial {
	t := &trial{name: action + "/" + strings.TrimPrefix(s.key, "/"), what: what + " " + r.place(s), step: s.number}
	t.run = inOrder(r.reach(s, 1), decide(func() task {
		if r.held == nil {
			return nil
		}
		t.hit, r.covered = *r.held, append(r.covered, s.service)
		return inOrder(strike(t), do(r.release))
	}))
	return t
}

func (r *Runner) killHeld(t *trial) task {
	return decide(func() task { return r.strike(t, faults.Kill, inOrder(), t.hit.Instance) })
}

// of returns the words that name a service after a noun, or "" for application.command.
func of(service string) string {
	if service == "" {
		return ""
	}
	return " of " + service
}
