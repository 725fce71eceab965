package trials

import (
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/services"
	"pestle/workload"
)

// This file sends malformed inputs. They can stop a service for good, so the run first waits for the
// effects of all other faults, as it does at its end.

const (
	malformedTries = 3
	// A crash loop is not waited out. A promise to recover gets more exits than the usual limits on
	// the deliveries of one message.
	exitsOfLoop, exitsOfPromisedLoop = 6, 25
	// mostFollowers bounds the good inputs that follow a malformed one.
	mostFollowers = 16
)

// badInputs lists the trials with malformed inputs.
type badInputs struct{ *bench }

// badInputTrials returns the trials with an empty and with a damaged input. The tracer often cannot
// follow the empty one, which may then stay in the queue and hide what a later one does. So it comes last.
func (bi *badInputs) badInputTrials() []*trial {
	const withoutBody = "GET" // ring 0 does not import net/http
	if a := bi.plan.Application; a.OwnInputs() && a.Send.HTTP != nil && a.Send.HTTP.Method == withoutBody {
		return nil
	}
	empty := bi.alone("input/empty", "an empty input", workload.Empty, workload.Blank)
	damaged := bi.alone("input/damaged", "a damaged input", workload.Damaged, workload.Damaged)
	list := []*trial{damaged}
	if bi.plan.Standard.Has(services.StandardBacklogs) && len(bi.fleet.workers()) > 0 {
		list = append(list, bi.inBacklog())
	}
	return append(list, empty)
}

// alone returns the trial that sends a malformed input to the idle application, and counts its attempts.
func (bi *badInputs) alone(name, what string, first, second workload.Malformed) *trial {
	t := bi.newTrial(appnote.BadInput, name, what)
	var w *watch
	begin := do(func() {
		bi.tracer.calls.attempts = nil
		bi.tracer.calls.copied = false
		w = bi.beginWatch("")
	})
	t.run = bi.lazily(inOrder(begin, t.sendBadInput(first, second)))
	t.epilogue = inOrder(decide(func() task { return t.followAttempts(w) }), bi.command(EndFailure, ""))
	return t
}

// followAttempts returns the task that counts the attempts at a malformed input until the watch is over, or
// nil if there is nothing to count. A sweep may bring the input back long after it was dropped.
func (t *trial) followAttempts(w *watch) task {
	isKept := t.done && t.traffic.malformed != string(history.Fail)
	if !isKept || len(t.tracer.calls.attempts) == 0 || !t.plan.Standard.Has(services.StandardPoison) {
		return nil
	}
	isOver := func() bool { return t.recovery.stalled || w.hasSeenEnough() || w.overSilently() }
	follow := func() task { return w.announcing("further attempts at the malformed input", w.untilDropped(isOver)) }
	longer := decide(func() task {
		if !w.mayNeverEnd() {
			return nil
		}
		w.long = longestBackOff
		return follow()
	})
	return inOrder(t.lazily(t.quietly(inOrder(follow(), longer))), t.command(ReadPromptly, ""), do(w.end))
}

// mayNeverEnd reports whether a full watch has left open that the service ever gives the input up. Only a longer
// one tells a generous limit on the attempts from none. A growing back-off would not reach its limit in that one either.
func (w *watch) mayNeverEnd() bool {
	attempts := w.tracer.calls.attempts
	now := w.world.Now()
	wasFull := w.long > 0 && w.world.Reached(w.began+w.long) && !w.result.Dropped
	return wasFull && attempts.GoOn(now, now-w.began) && !attempts.BackOff()
}

// seesDrops reports whether a message that has left the brokers' backlog is gone. A queue that the service has
// declared may pass it on to a queue for retries.
func (b *bench) seesDrops() bool {
	return !b.plan.Application.OwnInputs() && !b.plan.Target.Adopted && !b.plan.Target.Existing
}

// untilDropped returns the task that lasts until the watch is over, or until nothing can bring the malformed
// input back: the brokers hold no message any more, and no instance has made a copy.
func (w *watch) untilDropped(isOver task) task {
	if !w.seesDrops() {
		return isOver
	}
	pace := surveyPace{pause: commitTime} // a copy may be written after the acknowledgement
	return repeat(func(round int) task {
		var latest *appnote.Outlook
		if round > 0 {
			latest = w.traffic.outlook
		}
		isEmpty := latest != nil && latest.BacklogKnown && latest.Backlog == 0
		w.result.Dropped = isEmpty && !w.tracer.calls.copied
		if w.result.Dropped || isOver() {
			return nil
		}
		if w.tracer.calls.copied {
			return isOver
		}
		return inOrder(w.within(pace.next(latest), isOver), w.traffic.assess())
	})
}

// inBacklog returns the trial in which a damaged input waits between good ones.
func (bi *badInputs) inBacklog() *trial {
	t := bi.newTrial(appnote.BadInput, "input/backlog", "a damaged input"+inABacklog)
	workers := bi.fleet.workers()
	before := bi.traffic.sendAll(backlogFor(workers) / 2)
	t.run = bi.lazily(bi.whilePaused(workers, inOrder(before, t.sendBadInput(workload.Damaged, workload.Damaged), bi.sleep(afterglow))))
	t.epilogue = bi.command(EndFailure, "")
	return t
}

// sendBadInput returns the task that sends a malformed input, and then a good one with each key. If the
// first body is refused, as an empty one is by NSQ, the second takes its place.
func (t *trial) sendBadInput(first, second workload.Malformed) task {
	a := t.plan.Application
	arrived := func() bool { // a service that refuses a request has seen it
		return t.traffic.malformed == string(history.Ack) || t.traffic.malformed != "" && a.OwnInputs() && a.Send.HTTP != nil
	}
	tries := repeat(func(try int) task {
		switch {
		case try == 0:
			return t.traffic.sendMalformed(first)
		case try == malformedTries || a.OwnInputs() || t.traffic.malformed != string(history.Fail):
			return nil
		}
		return inOrder(t.sleep(shortOutage), t.traffic.sendMalformed(second)) // the refusal may have cost the connection
	})
	return inOrder(tries, decide(func() task {
		if !arrived() {
			return nil
		}
		t.struck()
		return t.traffic.sendAll(min(max(a.Input.Keys, smallestBurst), mostFollowers))
	}))
}

// sendMalformed returns the task that sends one malformed input, and waits for its outcome.
func (tr *traffic) sendMalformed(body workload.Malformed) task {
	return inOrder(do(func() {
		tr.malformed = ""
		tr.world.Do(Command{Kind: SendMalformed, Name: tr.plan.Workload.Producers[0].Name, Count: int(body)})
	}), tr.within(tr.fleet.patience(), func() bool { return tr.malformed != "" }))
}

// outlastRedeliveries returns the task that waits until a malformed input causes no further exit, and
// otherwise notes a crash loop. A service that gets the input again only after a lease works between
// its exits, so it passes the check of its recovery.
func (r *recovery) outlastRedeliveries(began int64, earlierExits int) task {
	loops := func() bool { return r.fleet.allExits-earlierExits >= r.exitsOfALoop() }
	isWorthTheWait := r.world.Skips() || r.plan.Promises(appnote.BadInput, appnote.Recovery) || loops()
	if r.class != appnote.BadInput || r.stalled || r.fleet.allExits == earlierExits || !isWorthTheWait {
		return inOrder()
	}
	seen := earlierExits
	nextExit := func(int) task {
		if r.fleet.allExits == seen || loops() {
			return nil
		}
		seen = r.fleet.allExits
		wait := r.beginDrain()
		return wait.announcing("a further exit", func() bool { return r.fleet.allExits > seen || wait.overSilently() })
	}
	return inOrder(r.command(ReadLazily, ""), r.quietly(repeat(nextExit)), r.command(ReadPromptly, ""), do(func() {
		r.stalled = loops()
		if r.stalled {
			r.world.Note(appnote.Hung{For: r.world.Now() - began})
		}
	}))
}

// loopsOnBadInput reports whether a malformed input has caused so many exits that no recovery is awaited.
func (r *recovery) loopsOnBadInput() bool {
	return r.class == appnote.BadInput && r.fleet.exits >= r.exitsOfALoop()
}

// exitsOfALoop returns the number of exits from which a malformed input counts as causing a crash loop.
func (r *recovery) exitsOfALoop() int {
	if r.plan.Promises(appnote.BadInput, appnote.Recovery) {
		return exitsOfPromisedLoop
	}
	return exitsOfLoop
}
