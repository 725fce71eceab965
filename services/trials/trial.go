package trials

import (
	"strings"

	"pestle/faults"
	"pestle/internal/appnote"
)

// holdOver is the longest time for which a thread stays held while a graceful stop begins.
const holdOver = 500 * millisecond

// trial is one fault and the situation in which it is injected. It runs at most once.
type trial struct {
	*bench
	class         appnote.Class
	name          string      // stable across runs, for the key standard.only
	what          string      // a noun phrase, such as "a crash before the write to Redis"
	step          int         // number of the step that the trial covers, or 0
	run           task        // injects the fault, and heals it
	epilogue      task        // runs once the trial's inputs and the recovery have been checked
	needless      func() bool // reports whether earlier trials have made this one unnecessary; may be nil
	reword        func()      // brings what up to date when the trial's turn comes; may be nil
	optional      bool        // only some seeds run it, unless all trials fit into the budget
	troublesPeers bool        // it comes between the service and a peer

	hit     appnote.Held // the note about the thread that was held, if one was
	done    bool         // the fault took effect
	sequels []*trial     // the further trials that this one has shown to be possible
}

func (b *bench) newTrial(class appnote.Class, name, what string) *trial {
	return &trial{bench: b, class: class, name: name, what: what, epilogue: inOrder(), troublesPeers: troublesPeers(class)}
}

// troublesPeers reports whether the faults of a class come between a service and its peers.
func troublesPeers(class appnote.Class) bool {
	return class == appnote.Outage || class == appnote.FailedCall || class == appnote.SilentPeer
}

// atStep returns the trial that holds a thread before a step, and then runs strike.
func (b *bench) atStep(class appnote.Class, s step, action, what string, strike func(*trial) task) *trial {
	t := b.stepTrial(class, s, action, what+" "+b.steps.place(s))
	t.run = t.onceHeld(b.tracer.reach(s, 1), strike)
	return t
}

// stepTrial returns a trial at a step. The caller sets its task.
func (b *bench) stepTrial(class appnote.Class, s step, action, what string) *trial {
	t := b.newTrial(class, stepTrialName(action, s), what)
	t.step = s.number
	return t
}

// onceHeld returns the task that runs reach, and then strike if a thread is held before the trial's step.
func (t *trial) onceHeld(reach task, strike func(*trial) task) task {
	return t.lazily(inOrder(reach, decide(func() task {
		if t.tracer.held == nil {
			return nil
		}
		t.hit = *t.tracer.held
		t.tracer.covered = append(t.tracer.covered, t.steps[t.step-1].service)
		return inOrder(strike(t), do(t.tracer.release))
	})))
}

func stepTrialName(action string, s step) string {
	return action + "/" + strings.TrimPrefix(s.key, "/")
}

// optionalIf marks a trial as optional if the condition holds, and returns it.
func (t *trial) optionalIf(condition bool) *trial {
	t.optional = condition
	return t
}

// reachesStandbys reports whether the fault can harm an instance that has no work.
func (t *trial) reachesStandbys() bool {
	return t.step == 0 && t.troublesPeers || t.class == appnote.BadInput
}

// describe returns what the history says about the trial.
func (t *trial) describe() appnote.Trial {
	return appnote.Trial{Name: t.name, What: t.what, Class: t.class, Step: t.step, Instance: t.hit.Instance, Input: t.hit.Input}
}

// struck records that a trial's fault has taken effect.
func (t *trial) struck() {
	t.done = true
	t.world.Note(appnote.Struck{Trial: t.describe()})
}

// correct replaces the description of the trial in progress, also in the history.
func (t *trial) correct(what string) {
	if what == t.what {
		return
	}
	t.what = what
	if t.done {
		t.struck()
	}
}

// strike injects a trial's fault now, and returns the task that runs meanwhile and then heals it.
// A held thread goes on once the fault is in force.
func (t *trial) strike(kind faults.Kind, meanwhile task, targets ...string) task {
	f := t.inject(kind, t.what, targets...)
	inForce := task(f.begun)
	if kind == faults.Stop { // it may wait for the held thread
		inForce = t.within(holdOver, f.begun)
	}
	return inOrder(inForce, do(t.tracer.release), f.begun, do(func() {
		if f.took {
			t.struck()
		}
	}), meanwhile, f.heal)
}

// getBusy returns the task that sends a burst of inputs, and ends while they are being handled:
// with a thread held at one of the given steps, or else after a random time.
func (t *trial) getBusy(steps []step) task {
	// The draws belong to the trial, so that it is the same when it runs alone.
	rng := t.stream(t.name)
	reach := inOrder()
	if len(steps) > 0 {
		reach = t.tracer.reach(steps[rng.Below(int64(len(steps)))], t.traffic.burst())
	}
	return inOrder(reach, decide(func() task {
		if len(steps) > 0 && t.tracer.held != nil {
			t.hit = *t.tracer.held
			return nil
		}
		// The measured time includes the wait for a listing, so short delays are drawn more often.
		const halvings = 6
		t.traffic.send(t.traffic.burst())
		return t.traffic.aim(1 + rng.Between(0, t.traffic.handling>>rng.Below(halvings)))
	}))
}

func (t *trial) killHeld() task {
	return decide(func() task { return t.strike(faults.Kill, inOrder(), t.hit.Instance) })
}

// of returns the words that name a service after a noun, or "" for application.command.
func of(service string) string {
	if service == "" {
		return ""
	}
	return " of " + service
}
