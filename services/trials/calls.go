package trials

import (
	"slices"
	"strconv"
	"strings"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/form"
	"pestle/services"
)

// This file makes the calls of an application fail, and crashes it on the paths that handle the failures.

const (
	// longestDelay outlasts the five minutes that Kafka allows between two polls. It is the length
	// of a late reply, and of a silence that TCP would end even later.
	longestDelay = 6 * 60 * second
	// reactionTime is how long the writes after a failed call are followed.
	reactionTime = 30 * second
	// These limit the crashes on error paths, each of which costs a restart.
	mostErrorSteps, essentialErrorSteps = 8, 2
)

// failedCalls lists the trials that make a call fail.
type failedCalls struct {
	*bench
	errorCrashes int
}

// callFault is one way in which a call can fail.
type callFault struct {
	action string // the first part of a trial's name, and the tracer's name for the fault
	media  []appnote.Medium
	what   string            // a noun phrase that the name of the step completes
	lasts  func(*trial) task // returns the task during which the fault is in force
}

func (f callFault) lastsLong() bool {
	return f.action == history.AtStepLateReply || f.action == history.AtStepSilence
}

func (f callFault) class() appnote.Class {
	if f.action == history.AtStepSilence {
		return appnote.SilentPeer
	}
	return appnote.FailedCall
}

// stepIn returns the write of a request that gets the fault. Only a complete request has a reply to lose.
func (f callFault) stepIn(request []step) step {
	if f.action == history.AtStepLostReply {
		return request[len(request)-1]
	}
	return request[0]
}

func callFaults() []callFault {
	requests := []appnote.Medium{appnote.HTTPRequest}
	overTCP := []appnote.Medium{appnote.HTTPRequest, appnote.TCPConnection}
	outgoing := []appnote.Medium{appnote.HTTPRequest, appnote.TCPConnection, appnote.UnixConnection}
	sockets := []appnote.Medium{appnote.HTTPRequest, appnote.TCPConnection, appnote.UnixConnection, appnote.Caller}
	return []callFault{
		{history.AtStepReset, sockets, "a reset of the connection before ", (*trial).briefly},
		{history.AtStepLostReply, outgoing, "a lost reply to ", (*trial).briefly},
		{history.AtStepUnavailable, requests, "the answer 503 to ", (*trial).briefly},
		{history.AtStepTooManyRequests, requests, "the answer 429 to ", (*trial).briefly},
		{history.AtStepFullDisk, []appnote.Medium{appnote.FileData}, "a full disk at ", (*trial).briefly},
		{history.AtStepLateReply, outgoing, "a late reply to ", (*trial).untilLate},
		{history.AtStepSilence, overTCP, "a connection that goes silent at ", (*trial).untilNoticed},
	}
}

// callTrials returns the trials that make a call fail, the quick ones first.
func (fc *failedCalls) callTrials() (list []*trial) {
	for _, f := range callFaults() {
		for _, request := range fc.tracer.requests() {
			s := f.stepIn(request)
			if slices.Contains(f.media, s.medium) {
				essential := slices.ContainsFunc(request, func(part step) bool { return fc.steps.isEssential(f, part) })
				list = append(list, fc.failCall(f, s).optionalIf(!essential))
				list = append(list, fc.requestedErrorCrash(f, s)...)
			}
		}
	}
	for _, peer := range fc.tracer.peers {
		list = append(list, fc.failIdle(history.IdleReset, history.AtStepReset, peer).optionalIf(true))
		list = append(list, fc.failIdle(history.IdleSilence, history.AtStepSilence, peer))
	}
	return list
}

// isEssential reports whether every seed injects a fault at a step. Each step gets a plain error. A call
// that arrives after all matters where it changes something. The long faults come once for each peer.
func (l stepList) isEssential(f callFault, s step) bool {
	switch f.action {
	case history.AtStepLostReply:
		return !s.inert
	case history.AtStepLateReply:
		return !s.inert && l.isLast(s, func(a, b step) bool { return samePeer(a, b) && !b.inert })
	case history.AtStepSilence:
		return l.isFirst(s, samePeer)
	}
	return true
}

// longestDelay returns the constant of that name, or 0 if the plan has no long waits.
func (b *bench) longestDelay() int64 {
	if b.plan.Standard.Long == (services.LongWaits{}) {
		return 0
	}
	return longestDelay
}

// ifImpaired returns the task that records a trial's fault and runs rest, if the fault took effect.
func (t *trial) ifImpaired(rest func() task) task {
	return decide(func() task {
		if !t.tracer.calls.took {
			return nil
		}
		t.struck()
		return rest()
	})
}

// failCall returns the trial that makes the call of a step fail.
func (fc *failedCalls) failCall(f callFault, s step) *trial {
	t := fc.atStep(f.class(), s, f.action, "", func(t *trial) task {
		handle := t.ifImpaired(func() task {
			return inOrder(f.lasts(t), t.followReaction(), fc.lazily(fc.sleep(afterglow)), do(func() { fc.addErrorCrashes(t, f, s) }))
		})
		return inOrder(fc.tracer.impair(Command{Kind: FailCall, Fault: f.action}), handle, fc.tracer.mend())
	})
	t.what = f.what + fc.steps.nameOf(s) + of(s.service)
	if f.action == history.AtStepSilence {
		t.needless = func() bool { return slices.Contains(fc.tracer.hung[s.peer()], s.service) }
	}
	return t
}

// followReaction returns the task during which an instance deals with the failed work on the trial's input.
func (t *trial) followReaction() task {
	return decide(func() task {
		in := t.inputs.Get(t.hit.Input)
		if !t.done || in == nil {
			return nil
		}
		hasEffect := func() bool { return in.Effects > 0 }
		return inOrder(t.command(ReadPromptly, ""), t.quietly(t.within(reactionTime, hasEffect)))
	})
}

// briefly returns the task that gives the service time to meet a fault, and then ends the fault.
func (t *trial) briefly() task {
	return inOrder(t.within(t.traffic.slowInput(), t.tracer.restored), t.command(Restore, ""))
}

// untilLate returns the task that lasts until the service gives up on a reply, or its input is
// delivered again.
func (t *trial) untilLate() task {
	h := t.beginHold(t.steps[t.step-1])
	h.long = t.longestDelay()
	h.goesOn = true
	tooLate := func() bool {
		return t.tracer.restored() || h.redelivered() || t.world.Reached(h.began+h.usual) && h.over()
	}
	return inOrder(t.command(ReadPromptly, ""), t.quietly(h.announcing("the application to give up on the reply", tooLate)), decide(func() task {
		t.correct(t.what + " (after " + form.FormatDuration((t.world.Now()-h.began)/second*second) + ")")
		if !h.redelivered() {
			return nil
		}
		return t.lazily(t.sleep(t.traffic.slowInput())) // for the effect of the second delivery
	}), t.command(Restore, ""))
}

// addErrorCrashes makes the next trials crash the service at each new step with which it has handled a
// failed call. If the failure itself has lost the input, a crash can show nothing more.
func (fc *failedCalls) addErrorCrashes(failed *trial, f callFault, s step) {
	kept := fc.inputs.Unfinished(failed.hit.Input) == nil || slices.ContainsFunc(fc.tracer.calls.errorSteps, func(e appnote.ErrorStep) bool { return e.Keeps })
	if !kept || fc.plan.Standard.Only != "" {
		return
	}
	for _, e := range fc.tracer.calls.errorSteps {
		if fc.errorCrashes < mostErrorSteps {
			fc.errorCrashes++
			failed.sequels = append(failed.sequels, fc.errorCrash(f, s, e.Number).optionalIf(fc.errorCrashes > essentialErrorSteps))
		}
	}
}

// requestedErrorCrash returns the crash after a fault at a step that standard.only names, if it names one.
func (fc *failedCalls) requestedErrorCrash(f callFault, s step) []*trial {
	number, found := strings.CutPrefix(fc.plan.Standard.Only, errorCrashPrefix(f, s))
	n, err := strconv.Atoi(number)
	if !found || err != nil || n < 1 {
		return nil
	}
	return []*trial{fc.errorCrash(f, s, n)}
}

func errorCrashPrefix(f callFault, s step) string {
	return history.AtStepKillError + "/" + stepTrialName(f.action, s) + "/"
}

// errorCrash returns the trial that makes a call fail, and kills the instance before the given one of
// the writes with which it handles that.
func (fc *failedCalls) errorCrash(f callFault, s step, number int) *trial {
	failure := f.what + fc.steps.nameOf(s)
	t := fc.atStep(appnote.Crash, s, f.action, "", func(t *trial) task {
		isHeld := func() bool { return fc.tracer.held != nil }
		longest := fc.expectedLength(fc.plan.Standard.Outage, fc.longestDelay())
		inForce := fc.traffic.slowInput()
		if f.lastsLong() {
			inForce = longest
		}
		reach := inOrder(fc.within(inForce, func() bool { return isHeld() || fc.tracer.restored() }), fc.command(Restore, ""), fc.within(reactionTime, isHeld))
		return inOrder(fc.tracer.impair(Command{Kind: FailCall, Fault: f.action, Count: number}), fc.quietly(reach), decide(func() task {
			if !isHeld() {
				t.noteFailedCall(f, s)
				return nil
			}
			t.what = "a crash" + of(s.service) + " before " + fc.tracer.held.StepName + " that follows " + failure
			return inOrder(fc.sleep(headStart), t.killHeld())
		}), fc.tracer.mend())
	})
	t.name = errorCrashPrefix(f, s) + strconv.Itoa(number)
	t.what = "a crash" + of(s.service) + " while it handles " + failure
	t.troublesPeers = true
	return t
}

// noteFailedCall records the failed call of a trial whose crash was not reached. It may have done harm by itself.
func (t *trial) noteFailedCall(f callFault, s step) {
	if t.tracer.calls.took {
		failed := t.newTrial(f.class(), stepTrialName(f.action, s), f.what+t.steps.nameOf(s)+of(s.service))
		failed.step = s.number
		failed.hit = t.hit
		failed.struck()
		t.class = failed.class
	}
}

// failIdle returns the trial with a fault on the connections of the idle application to a peer.
func (fc *failedCalls) failIdle(action, fault, peer string) *trial {
	t := fc.newTrial(appnote.FailedCall, action+"/"+fc.tracer.peerKeys[peer], "a reset of the idle connections to "+peer)
	lasts := (*trial).briefly
	if fault == history.AtStepSilence {
		t.what = "a silence of the idle connections to " + peer
		t.class = appnote.SilentPeer
		lasts = (*trial).untilNoticed
		t.needless = func() bool { return len(fc.tracer.hung[fc.tracer.peerKeys[peer]]) > 0 }
	}
	handle := t.ifImpaired(func() task { return lasts(t) })
	t.run = inOrder(fc.tracer.impair(Command{Kind: FailPeer, Fault: fault, Name: peer}), handle, fc.tracer.mend(), do(func() {
		t.done = t.done || fc.tracer.calls.impossible == "" // nothing is missed if no connection stays open
	}))
	return t
}
