package trials

import (
	"slices"

	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services"
	"pestle/workload"
)

// This file forces races. One input is stopped before a step while a rival overtakes it: a second copy, or
// another input with the same key. No other input is sent, because it could keep the rival waiting.

// mostRaceKeys limits the inputs that are skipped to reach a key again.
const mostRaceKeys = 256

// races lists the trials with a race.
type races struct{ *bench }

// heldRaces returns the races in which a thread is held.
func (r *races) heldRaces() []*trial { return r.list(false) }

// delayedRaces returns the races in which only a call is held back.
func (r *races) delayedRaces() []*trial { return r.list(true) }

// delaysCall reports whether a race holds back the call of a step, and not its thread. In a lone instance,
// the rival may need that thread, as in an event loop.
func (r *races) delaysCall(s step) bool {
	isRequest := slices.Contains([]appnote.Medium{appnote.HTTPRequest, appnote.TCPConnection, appnote.UnixConnection}, s.medium)
	return isRequest && len(r.fleet.of(s.service)) == 1 && r.plan.Standard.Has(services.StandardCalls)
}

func (r *races) list(delayed bool) (list []*trial) {
	for _, request := range r.tracer.requests() {
		s := request[0]
		if s.medium == appnote.Caller || r.delaysCall(s) != delayed {
			continue
		}
		isInert := !slices.ContainsFunc(request, func(part step) bool { return !part.inert })
		for _, t := range r.racesAt(s) {
			t.needless = func() bool { return isInert && !r.linesUpReads(s) || !r.mayShowMore(s) }
			list = append(list, t.optionalIf(!r.judgesContents()))
		}
	}
	return list
}

// linesUpReads reports whether a race at a read can show what the race at the next write cannot. An event loop
// often sends all its calls over one connection, so the rival's read cannot overtake a write that is held back.
// If the read is held back instead, the rival's read waits behind it, and both come before either write.
func (r *races) linesUpReads(s step) bool {
	isRead := s.verb == "GET" || s.verb == "SELECT"
	return isRead && r.delaysCall(s) && s.medium != appnote.HTTPRequest && !s.inTransaction && r.judgesContents()
}

// judgesContents reports whether the run can see more harm from a race than a loss or a stall.
func (r *races) judgesContents() bool {
	return r.plan.RepeatsCount() || r.plan.Application.OrderByKey
}

// mayShowMore reports whether a race at a step can show anything that the holds have not.
func (r *races) mayShowMore(s step) bool {
	threaded, known := r.tracer.threaded[s.service]
	hasRival := len(r.fleet.of(s.service)) > 1 || r.delaysCall(s) || threaded || !known
	return hasRival && (r.judgesContents() || !r.tracer.effectBefore[s.number])
}

func (r *races) racesAt(s step) (list []*trial) {
	if r.retriesMakeCopies() || r.plan.RepeatsCount() && !r.delaysCall(s) {
		list = append(list, r.copyRace(s))
	}
	if keys := r.plan.Application.Input.Keys; keys > 0 && keys <= mostRaceKeys {
		list = append(list, r.keyRace(s))
	}
	return list
}

// retriesMakeCopies reports whether a sender's retry can store an input twice, and whether the service then
// answers for what both copies do.
func (r *races) retriesMakeCopies() bool {
	w := r.plan.Workload
	return w.Tries > 1 && !w.Idempotent && r.plan.Application.Guarantee != history.EffectsOncePerCopy
}

func (r *races) newRace(s step, action, rival string) *trial {
	class := appnote.Crash
	if r.delaysCall(s) {
		class = appnote.FailedCall
	}
	return r.stepTrial(class, s, action, "a race"+of(s.service)+" with "+rival+" "+r.steps.place(s))
}

// copyRace returns the trial in which the sender's retry, or else a redelivery, overtakes an input.
func (r *races) copyRace(s step) *trial {
	t := r.newRace(s, appnote.CopyRace, "a second copy")
	producer := r.plan.Workload.Producers[0].Name
	reach := r.tracer.reach(s, 1)
	retry := func() {}
	if r.retriesMakeCopies() {
		reach = r.tracer.reachBy(s, 1, func() { r.traffic.request(Command{Kind: SendFirstCopy, Name: producer, Count: 1}) })
		retry = func() { r.world.Do(Command{Kind: SendSecondCopy, Name: producer}) }
	}
	race := t.onceHeld(reach, func(t *trial) task {
		h := t.beginHold(s)
		return t.letOvertake(inOrder(do(retry), t.awaitRival(), decide(func() task { return t.awaitRedelivery(h) })))
	})
	t.run = inOrder(race, do(retry)) // an input that has not reached the step still awaits its copy
	return t
}

// keyRace returns the trial in which the next input has the same key, and overtakes the first.
func (r *races) keyRace(s step) *trial {
	t := r.newRace(s, appnote.KeyRace, "an input of the same key")
	t.run = t.onceHeld(r.tracer.reach(s, 1), func(t *trial) task {
		first, err := workload.ParseID(t.hit.Input)
		if err != nil {
			return inOrder()
		}
		return t.letOvertake(inOrder(do(func() { r.traffic.sendWithKeyOf(first) }), t.awaitRival()))
	})
	return t
}

// letOvertake returns the task that keeps the trial's input at its step while the rival runs.
func (t *trial) letOvertake(rival task) task {
	if t.class == appnote.Crash {
		return inOrder(do(t.struck), rival)
	}
	delay := t.tracer.impair(Command{Kind: FailCall, Fault: history.AtStepLateReply})
	return inOrder(delay, t.ifImpaired(func() task { return rival }), t.tracer.mend())
}

// awaitRival returns the task that lasts until a rival has passed the step or is blocked. An input has then
// had all the time that it usually takes, and no process is at work.
func (t *trial) awaitRival() task {
	return t.lazily(inOrder(t.sleep(t.traffic.slowInput()), t.fleet.untilAsleep()))
}

// awaitRedelivery returns the task that lets a redelivery be the rival if no retry has been one, or nil.
func (t *trial) awaitRedelivery(h *hold) task {
	lease, known := t.tracer.leases[h.step.service]
	mayReturn := lease > 0 || !known
	if t.class != appnote.Crash || !t.plan.RepeatsCount() || !mayReturn || h.redelivered() {
		return nil
	}
	if known { // a claim that polls comes at another time after each hold
		h.long = min(2*lease, t.longWaits().Hold)
	}
	isOver := func() bool { return h.redelivered() || t.world.Reached(h.began+h.usual) && h.over() }
	return inOrder(t.command(ReadPromptly, ""), t.quietly(h.announcing("a second delivery of the held input", isOver)), t.awaitRival())
}

// sendWithKeyOf asks for one input that has the key of an earlier one.
func (tr *traffic) sendWithKeyOf(earlier workload.ID) {
	producer := tr.plan.Workload.Producers[0].Name
	keys := tr.plan.Application.Input.Keys
	gap := (int(earlier.Counter)%keys + keys - tr.nextCounter(producer)%keys) % keys
	tr.world.Do(Command{Kind: SkipIDs, Name: producer, Count: gap})
	tr.world.Do(Command{Kind: Send, Name: producer, Count: 1})
}
