package trials

import (
	"pestle/internal/appnote"
	"pestle/internal/form"
)

// This file waits for an application to notice a silent connection.
//
// The tracer ends a silence that TCP would end within the time to recover. In any other, the application must
// get by without the connection. It has hung if it does not, and then goes on once the connection is reset.

// timeToNotice returns how long a silence may hold the application up, or 0 if the plan sets no bound.
func (b *bench) timeToNotice() int64 {
	return max(b.longWaits().Recovery, b.plan.Standard.RecoverWithin)
}

// untilNoticed returns the task that lasts until the silent connections have ended, or the
// application works in spite of them, or its time to recover is over.
func (t *trial) untilNoticed() task {
	wait := t.beginWait(appnote.RecoveryWait, t.plan.Standard.Outage, t.timeToNotice())
	goesOn := t.takesNewWork()
	works := func() bool { return goesOn() && t.inputs.Unfinished(t.hit.Input) == nil }
	noticed := func() bool { return t.tracer.restored() || works() }
	over := func() bool { return t.world.Reached(wait.began+wait.usual) && wait.over() }
	silence := t.traffic.probing(func() bool { return noticed() || over() })
	return inOrder(t.quietly(wait.announcing("the application to notice the silence", silence)), t.command(ReadPromptly, ""), decide(func() task {
		if limit := t.tracer.calls.tcpLimit; limit > longestDelay {
			t.correct(t.what + " (ended early; TCP would take " + form.FormatDuration(limit) + ")")
		}
		waitedInFull := wait.long > 0 && (!wait.cut || t.plan.Standard.Long.Brief) // a brief run only confirms a hang
		if noticed() || !waitedInFull {
			return t.command(Restore, "")
		}
		return t.checkHang(goesOn, works, t.world.Now()-wait.began)
	}))
}

// takesNewWork returns the function that reports whether a new input has had its effect. If the trial
// has hit an instance, that must have handled a new one too.
func (t *trial) takesNewWork() func() bool {
	before := t.inputs.Sent
	hit := t.fleet.instance(t.hit.Instance)
	return func() bool {
		instanceWorks := hit == nil || hit.handled == 0 || hit.handled > before
		return t.inputs.NewestDone > before && instanceWorks
	}
}

// checkHang returns the task that resets the silent connections, and notes a hang if that helps.
// goesOn is about new inputs, and works also about the input that was hit. The reset may make the
// application give that input up, so it is enough if the new ones get going.
func (t *trial) checkHang(goesOn, works func() bool, waited int64) task {
	lastLook := inOrder(t.traffic.feeding(t.within(shareWithin+t.fleet.startup+4*t.traffic.handling, works)), t.traffic.readEffects())
	return inOrder(lastLook, decide(func() task {
		if works() {
			return t.command(Restore, "")
		}
		onlyInput := goesOn()
		helped := works
		if !onlyInput {
			helped = goesOn
		}
		return inOrder(t.command(Restore, ""), t.quietly(t.traffic.feeding(t.within(t.fleet.patience(), helped))), do(func() {
			if !helped() {
				return
			}
			t.world.Note(appnote.Hung{Instance: t.hit.Instance, Input: t.hit.Input, For: waited, OnlyInput: onlyInput})
			if t.step > 0 {
				s := t.steps[t.step-1]
				t.tracer.hung[s.peer()] = append(t.tracer.hung[s.peer()], s.service)
			}
		}))
	}))
}
