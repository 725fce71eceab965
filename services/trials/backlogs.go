package trials

import (
	"slices"

	"pestle/faults"
	"pestle/internal/appnote"
	"pestle/services"
)

// This file lets a fault meet a backlog, which a service may take up as one batch.

const (
	// inputsBeforeFault is the number of inputs that an instance handles before the fault. A waiting
	// instance often gets the first input alone, so the third is in the middle of a batch.
	inputsBeforeFault = 2
	// These give each instance enough inputs if the broker deals them out in turn.
	backlogPerInstance, smallestBacklog, largestBacklog = 4, 6, 16

	inABacklog = " in the middle of a backlog"
)

// backlogs lists the trials with a backlog, apart from the one with a malformed input.
type backlogs struct{ *bench }

// crashTrials returns the kills before the key calls.
func (bl *backlogs) crashTrials() (list []*trial) {
	if !bl.plan.Standard.Has(services.StandardSteps) {
		return nil
	}
	for _, s := range bl.handlerSteps() {
		t := bl.stepTrial(appnote.Crash, s, appnote.BacklogKill, "a crash"+of(s.service)+" before "+bl.steps.nameOf(s)+inABacklog)
		t.needless = func() bool { return !bl.isKeyCall(s) }
		t.run = t.onceHeld(bl.reachInBacklog(s), func(t *trial) task { return inOrder(bl.sleep(headStart), t.killHeld()) })
		list = append(list, t)
	}
	return list
}

// errorTrials returns the failures of the key calls.
func (bl *backlogs) errorTrials() (list []*trial) {
	if !bl.plan.Standard.Has(services.StandardCalls) {
		return nil
	}
	for _, s := range bl.handlerSteps() {
		t := bl.stepTrial(appnote.FailedCall, s, appnote.BacklogError, "a failure of "+bl.steps.nameOf(s)+of(s.service)+inABacklog)
		t.needless = func() bool { return !bl.isKeyCall(s) }
		t.run = t.onceHeld(bl.reachInBacklog(s), func(t *trial) task {
			return inOrder(bl.tracer.impair(Command{Kind: FailCall, Fault: s.plainError()}), t.ifImpaired(t.briefly), bl.tracer.mend())
		})
		list = append(list, t)
	}
	return list
}

// reachInBacklog returns the task that sends backlogs until a thread is held before a step. A service that
// makes the step once for a whole batch is held earlier in a further backlog.
func (bl *backlogs) reachInBacklog(s step) task {
	tries := repeat(func(try int) task {
		if try > inputsBeforeFault || bl.tracer.held != nil {
			return nil
		}
		instances := bl.fleet.of(s.service)
		size := backlogFor(instances)
		arm := do(func() { bl.world.Do(Command{Kind: ArmAfter, Name: s.key, Count: inputsBeforeFault - try}) })
		last := bl.inputs.Sent + size
		isOver := func() bool { return bl.tracer.held != nil || bl.inputs.NewestDone >= last }
		return inOrder(bl.whilePaused(instances, inOrder(bl.pileUp(instances, size), arm)), bl.within(int64(size)*bl.traffic.slowInput(), isOver))
	})
	return inOrder(do(bl.tracer.release), tries, do(func() {
		if bl.tracer.held == nil {
			bl.tracer.release()
		}
	}))
}

func backlogFor(instances []*instance) int {
	return min(max(backlogPerInstance*len(instances), smallestBacklog), largestBacklog)
}

// whilePaused returns the task that pauses some instances, runs meanwhile, and resumes them.
func (b *bench) whilePaused(instances []*instance, meanwhile task) task {
	return decide(func() task {
		paused := b.inject(faults.Pause, "", namesOf(instances)...)
		return inOrder(paused.begun, meanwhile, paused.heal)
	})
}

// pileUp returns the task that sends n inputs, and gives them time to reach some paused instances. If those
// accept the inputs themselves, the requests wait in their sockets.
func (b *bench) pileUp(paused []*instance, n int) task {
	send := b.traffic.sendAll(n)
	if !slices.Contains(b.fleet.workers(), paused[0]) {
		send = do(func() { b.traffic.send(n) })
	}
	return inOrder(send, b.sleep(min(max(afterglow, b.traffic.handling), second)))
}
