package trials

import (
	"fmt"
	"strings"
)

// This file waits for a service's first effect, and for its last ones.

// effectWait is the state of the wait for the last effects.
type effectWait struct {
	since        int64       // when the stage's timeout began
	settled      bool        // the host expects no further effect
	longWaitOver func() bool // reports whether the long wait for an effect has ended; nil if there is none
	waitsLong    bool        // only that wait keeps the run from ending
}

// countEffect takes in an effect, which the record of the inputs already has.
func (t *Test) countEffect(input string) {
	isPartial := t.inputs.Unfinished(input) != nil
	if isPartial || len(t.inputs.Unseen()) > 0 {
		return
	}
	t.effects++
	if t.effects == 1 {
		t.run.Wake()
	}
}

// awaitsFirstEffect reports whether the run has a service that has done no work yet.
func (t *Test) awaitsFirstEffect() bool { return t.plan.Application != nil && t.effects == 0 }

// effectsStage returns a stage in which the service finishes its work.
func (t *Test) effectsStage(skip func() bool) Stage {
	return Stage{
		Skip: skip,
		Enter: func() {
			t.wait.since = t.run.Now()
			t.wait.settled = false
			t.wait.waitsLong = false
			if t.plan.Standard != nil {
				t.wait.longWaitOver = t.runner.BeginDrain()
			}
			t.run.AwaitEffects()
		},
		Done: t.effectsAreFinal, Timeout: t.usualWait(),
	}
}

func (t *Test) usualWait() int64 { return t.plan.Phases.DrainWithin + t.plan.Phases.Recovery }

// EffectsSettled takes in the host's report that the usual wait for effects is over. mayChange says that a
// long lease could still add an effect.
func (t *Test) EffectsSettled(mayChange bool) {
	w := &t.wait
	w.waitsLong = mayChange && w.longWaitOver != nil && !w.longWaitOver()
	w.settled = !w.waitsLong
}

// effectsAreFinal reports whether no further effect is awaited. The stage's own timeout only begins
// when the long wait has ended.
func (t *Test) effectsAreFinal() bool {
	w := &t.wait
	usualWaitOver := w.waitsLong || t.run.Reached(w.since+t.usualWait())
	switch {
	case w.settled || w.longWaitOver == nil || !usualWaitOver:
	case !w.longWaitOver():
		w.waitsLong = true
		w.since = t.run.Now()
		t.run.ExtendStage()
	case w.waitsLong:
		w.waitsLong = false
		t.run.AwaitEffects()
	}
	if w.settled && w.longWaitOver != nil {
		t.runner.EndDrain()
	}
	return w.settled
}

// warmUpTimedOut ends a run whose service has had no effect, unless the brokers have not
// taken its inputs. Nothing could be learned from the rest of the run.
func (t *Test) warmUpTimedOut() {
	if t.runner != nil && t.awaitsFirstEffect() && (t.acks > 0 || t.plan.Application.OwnInputs()) {
		t.run.Fail(t.describeMissingEffects())
	}
}

// firstEffectLimit is the clause that tells the owner of a delayed job why the warm-up has not waited for it.
const firstEffectLimit = "; its first effect must come within phases.warm_up.within, which is real time and at most 10m"

// describeMissingEffects returns the error of a warm-up in which no input has had all its effects.
func (t *Test) describeMissingEffects() string {
	within := fmt.Sprintf("within %d s, in which %d of its inputs were accepted", t.plan.Phases.WarmUpWithin/second, t.acks)
	switch unseen := t.inputs.Unseen(); {
	case len(unseen) == len(t.plan.Effects()):
		return "the application had no effect " + within + firstEffectLimit
	case len(unseen) == 0:
		return "application.effects: the application had each effect " + within + ", but no input had all; list only the effects that every input has"
	default:
		return "application.effects: the application never had the effect " + strings.Join(unseen, " or ") + " " + within +
			", although no fault was active and it had other effects; correct that item of the list, or remove it if not every input has it"
	}
}
