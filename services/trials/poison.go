package trials

import (
	"pestle/internal/appnote"
	"pestle/services"
)

// This file follows an input that keeps failing: a valid one whose call fails at each attempt, or a
// malformed one.

const (
	// longPoison is the time for which the attempts are followed if time can be skipped.
	longPoison = 60 * 60 * second
	// heldUpAfter is the wait after which another input counts as held up. It outlasts the pause
	// that a consumer usually makes after an error.
	heldUpAfter = 60 * second
	// The other inputs come in small groups, after pauses that begin at heldUpAfter and grow.
	othersAtOnce, pauseGrowth = 2, 4
	// A back-off may grow by the factor backOffGrowth, and is awaited for at most longestBackOff.
	backOffGrowth, longestBackOff = 4, 6 * longPoison
)

// poisons lists the trials in which a valid input keeps failing.
type poisons struct{ *bench }

// poisonTrials returns such a trial for each key call. The tracer must see which input a call is for.
func (p *poisons) poisonTrials() (list []*trial) {
	if !p.plan.Standard.Has(services.StandardCalls) {
		return nil
	}
	for _, s := range p.handlerSteps() {
		t := p.stepTrial(appnote.FailedCall, s, appnote.Poison, "a repeated failure of "+p.steps.nameOf(s)+of(s.service))
		t.needless = func() bool { return s.hidden || !p.isKeyCall(s) }
		t.run = t.onceHeld(p.tracer.reach(s, 1), func(t *trial) task {
			begin := p.tracer.impair(Command{Kind: Poison, Fault: s.plainError()})
			return inOrder(begin, t.ifImpaired(t.keepFailing), p.tracer.mend(), decide(t.outlastBackOff))
		})
		list = append(list, t)
	}
	return list
}

// watch is the time in which the attempts at one input are counted.
type watch struct {
	*longWait
	lastExit int // the number of exits at which it ends
	result   appnote.Watched
}

func (b *bench) beginWatch(input string) *watch {
	long := int64(0)
	if b.longWaits().Outage > 0 {
		long = longPoison
	}
	wait := b.beginWait(appnote.PoisonWait, b.plan.Standard.Outage, long)
	return &watch{longWait: wait, lastExit: b.fleet.allExits + exitsOfPromisedLoop, result: appnote.Watched{Input: input}}
}

// hasSeenEnough reports whether the input has had its effect after all, or loops in a way that a longer
// wait would only make expensive.
func (w *watch) hasSeenEnough() bool {
	return w.hasEffect() || len(w.tracer.calls.attempts) >= appnote.MostAttempts || w.fleet.allExits >= w.lastExit
}

func (w *watch) hasEffect() bool {
	in := w.inputs.Get(w.result.Input)
	return in != nil && in.Effects > 0
}

func (w *watch) isOver() bool {
	return w.hasSeenEnough() || w.world.Reached(w.began+w.usual) && w.over()
}

// end records what the watch has seen.
func (w *watch) end() {
	w.result.For = w.world.Now() - w.began
	w.result.Done = w.hasEffect()
	w.world.Note(w.result)
}

// keepFailing returns the task during which the trial's input fails, while other inputs go on.
func (t *trial) keepFailing() task {
	w := t.beginWatch(t.hit.Input)
	pause := heldUpAfter
	others := repeat(func(round int) task {
		if round > 0 && w.isOver() {
			return nil
		}
		rest := t.lazily(t.within(pause, w.isOver))
		pause *= pauseGrowth
		return inOrder(w.sendOthers(), rest)
	})
	return inOrder(t.sleep(t.traffic.slowInput()), t.quietly(w.announcing("further attempts at the failing input", others)), t.traffic.readEffects(), do(w.end))
}

// sendOthers returns the task that sends a few inputs, and counts those that are held up.
func (w *watch) sendOthers() task {
	before := w.inputs.Sent
	waiting := func() (count int) {
		for _, in := range w.inputs.Awaited() {
			if in.Number > before {
				count++
			}
		}
		return count
	}
	areDone := func() bool { return waiting() == 0 }
	unlessDone := func(next task) task { return func() bool { return areDone() || next() } }
	patience := inOrder(w.sleep(w.traffic.slowInput()), w.within(heldUpAfter, w.isOver), w.traffic.readEffects())
	return inOrder(w.command(ReadPromptly, ""), w.traffic.sendAll(othersAtOnce), unlessDone(patience), do(func() {
		w.result.Others += w.inputs.Sent - before
		w.result.HeldUp += waiting()
	}))
}

// outlastBackOff returns the task that waits for the next attempt after the heal, or nil. An hour of
// failures can leave a pause that is longer than the usual wait for a missing effect.
func (t *trial) outlastBackOff() task {
	attempts := t.tracer.calls.attempts
	in := t.inputs.Get(t.hit.Input)
	if in == nil || len(attempts) < 2 {
		return nil
	}
	due := attempts[len(attempts)-1] + min(backOffGrowth*attempts.LongestPause(), longestBackOff)
	wait := t.beginWait(appnote.PoisonWait, 0, due-t.world.Now())
	isOver := func() bool { return !in.Undone() || wait.overSilently() }
	return inOrder(t.command(ReadPromptly, ""), t.command(WatchDeadLetters, ""), t.quietly(wait.announcing("the next attempt at "+in.ID, isOver)), t.command(IgnoreDeadLetters, ""))
}
