package trials

import (
	"pestle/history"
	"pestle/internal/appnote"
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

// badInputTrials returns the trials with an empty and with a damaged input.
func (bi *badInputs) badInputTrials() []*trial {
	const withoutBody = "GET" // ring 0 does not import net/http
	if a := bi.plan.Workload.Application; a.OwnInputs() && a.Send.HTTP != nil && a.Send.HTTP.Method == withoutBody {
		return nil
	}
	return []*trial{
		bi.badInput("input/empty", "an empty input", workload.Empty, workload.Blank),
		bi.badInput("input/damaged", "a damaged input", workload.Damaged, workload.Damaged),
	}
}

// badInput returns the trial that sends a malformed input, and then a good one with each key. If the
// first body is refused, as an empty one is by NSQ, the second takes its place.
func (bi *badInputs) badInput(name, what string, first, second workload.Malformed) *trial {
	a := bi.plan.Workload.Application
	t := bi.newTrial(appnote.BadInput, name, what)
	arrived := func() bool { // a service that refuses a request has seen it
		return bi.traffic.malformed == string(history.Ack) || bi.traffic.malformed != "" && a.OwnInputs() && a.Send.HTTP != nil
	}
	tries := repeat(func(try int) task {
		switch {
		case try == 0:
			return bi.traffic.sendMalformed(first)
		case try == malformedTries || a.OwnInputs() || bi.traffic.malformed != string(history.Fail):
			return nil
		}
		return inOrder(bi.sleep(shortOutage), bi.traffic.sendMalformed(second)) // the refusal may have cost the connection
	})
	t.run = bi.lazily(inOrder(tries, decide(func() task {
		if !arrived() {
			return nil
		}
		t.struck()
		all := bi.inputs.Sent + min(max(a.Input.Keys, smallestBurst), mostFollowers)
		bi.traffic.send(all - bi.inputs.Sent)
		return bi.within(bi.traffic.slowInput(), func() bool { return bi.inputs.NewestAccepted >= all })
	})))
	return t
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
func (r *recovery) outlastRedeliveries(earlierExits int) task {
	isWorthTheWait := r.world.Skips() || r.plan.Promises(appnote.BadInput, appnote.Recovery)
	if r.class != appnote.BadInput || r.stalled || r.fleet.allExits == earlierExits || !isWorthTheWait {
		return inOrder()
	}
	began := r.world.Now()
	loops := func() bool { return r.fleet.allExits-earlierExits >= r.exitsOfALoop() }
	seen := earlierExits
	nextExit := func(int) task {
		if r.fleet.allExits == seen || loops() {
			return nil
		}
		seen = r.fleet.allExits
		wait := r.beginDrain()
		return func() bool { return r.fleet.allExits > seen || wait.overSilently() }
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
