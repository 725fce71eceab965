package workload

import (
	"strconv"

	"pestle/history"
	"pestle/history/random"
	"pestle/internal/runnote"
)

// LongestWork is the longest time that a consumer holds a delivery, as a multiple of the
// message timeout.
const LongestWork = 3

// work holds a consumer's scheduled actions: deliveries to answer later, changes of its RDY
// count (NSQ's in-flight limit), and pauses in reading.
type work struct {
	plan ConsumerPlan
	rng  *random.Stream // PRNG, seeded differently after each restart
	held []heldDelivery

	holding bool // between EvHold and EvRelease

	touchAgain int64 // earliest time to hold another delivery for longer than the message timeout
	readyAt    int64 // time of the next change of the RDY count
	ready      int64 // current RDY count
	breakAt    int64 // start of the next break, in which the consumer accepts no deliveries
	pauseAt    int64 // start of the next pause in reading from the target
}

// heldDelivery is a delivery that the consumer answers later, to simulate processing time.
type heldDelivery struct {
	token   uint64
	line    history.Event
	until   int64 // when to answer the delivery
	every   int64 // interval between TOUCH commands; 0 for none
	touch   int64 // when the next touch is due
	requeue bool  // requeue the delivery instead of finishing it
	abandon bool  // never answer the delivery
}

func newWork(plan ConsumerPlan, resume Resume) work {
	return work{
		plan: plan, rng: random.New(plan.Seed, "work", strconv.Itoa(resume.Incarnation)),
		readyAt: forever, ready: int64(plan.InFlight), breakAt: forever, pauseAt: forever,
	}
}

func (w *work) begin(now int64) {
	if w.plan.ReadyEvery > 0 {
		w.readyAt = now + w.plan.ReadyEvery
	}
	if w.plan.BreakEvery > 0 {
		w.breakAt = now + w.rng.Between(1, w.plan.BreakEvery)
		w.readyAt = min(w.readyAt, w.breakAt)
	}
	if w.plan.DeafEvery > 0 {
		w.pauseAt = now + w.plan.DeafEvery
	}
}

// hold schedules a delivery to be finished after a random delay, up to the given maximum in
// ns.
func (w *work) hold(now, most int64, line history.Event, token uint64) {
	w.held = append(w.held, heldDelivery{token: token, line: line, until: now + w.rng.Below(most+1)})
}

// holdWithTouches simulates slow processing: it holds a delivery past the message timeout
// and keeps it alive with TOUCH. A quarter of first deliveries are then never answered, as
// if the worker were stuck. It returns the time at which the delivery is no longer in
// flight.
func (w *work) holdWithTouches(now, lease int64, first bool, line history.Event, token uint64) (until int64) {
	k := heldDelivery{token: token, line: line, until: now + w.rng.Between(lease*3/2, LongestWork*lease), every: w.rng.Between(lease/4, lease*3/4)}
	k.touch, k.abandon = now+k.every, w.rng.Below(4) == 0 && first
	w.held = append(w.held, k)
	if k.abandon {
		return k.until + 2*lease // allow time for the broker to time the delivery out
	}
	return k.until
}

// holdPastLease schedules a delivery to be finished or requeued around the time that it
// times out, or later. It touches the delivery only shortly before answering, which is
// usually too late. It returns the time of the answer.
func (w *work) holdPastLease(now, lease int64, line history.Event, token uint64) (until int64) {
	until = now + w.rng.Between(lease*9/10, lease*3/2)
	k := heldDelivery{token: token, line: line, until: until, requeue: w.rng.Below(2) == 0, every: lease}
	k.touch = until - w.rng.Between(1, lease/20)
	w.held = append(w.held, k)
	return until
}

// release makes the deliveries due that have been held since EvHold.
func (w *work) release(now int64) {
	w.holding = false
	for i := range w.held {
		if w.held[i].until == forever {
			w.held[i].until = now
		}
	}
}

// dropHeld discards the unanswered deliveries from the named broker after the connection to
// it was lost. The broker will redeliver them.
func (w *work) dropHeld(target string) {
	left := w.held[:0]
	for _, k := range w.held {
		if k.line.Target != target {
			left = append(left, k)
		}
	}
	w.held = left
}

func (w *work) due() int64 {
	at := min(w.readyAt, w.pauseAt)
	for _, k := range w.held {
		at = min(at, k.until)
		if k.every > 0 {
			at = min(at, k.touch)
		}
	}
	return at
}

// changeReady picks the next RDY count and the time of the following change. It reports
// whether the consumer should unsubscribe until then.
func (w *work) changeReady(now int64) (leaves bool) {
	if w.breakAt <= now {
		w.ready, w.readyAt = 0, now+w.rng.Between(w.plan.BreakFor/2+1, w.plan.BreakFor)
		w.breakAt = w.readyAt + w.plan.BreakEvery
		return w.rng.Below(2) == 0
	}
	w.readyAt = w.breakAt
	switch {
	case w.plan.ReadyEvery == 0:
		w.ready = int64(w.plan.InFlight)
		return false
	case w.ready != 0 && w.rng.Below(3) == 0:
		w.ready = 0
	default:
		w.ready = w.rng.Between(1, int64(w.plan.InFlight))
	}
	w.readyAt = min(w.readyAt, now+w.rng.Between(1, w.plan.ReadyEvery))
	return false
}

// runDue performs the scheduled actions that are due at time now.
func (c *Consumer) runDue(now int64, fx *Effects) {
	left := c.held[:0]
	for _, k := range c.held {
		switch {
		case k.until <= now && k.abandon:
			c.forget(now, k.line, k.token, fx)
			continue
		case k.until <= now && k.requeue:
			c.requeue(now, c.cfg.RequeueDelay, k.line, k.token, fx)
			continue
		case k.until <= now:
			c.finish(now, k.line, k.token, fx)
			continue
		case k.every > 0 && k.touch <= now:
			k.touch = now + k.every
			line := k.line
			line.Ev = history.Touch
			c.recorder.write(now, line, fx)
			fx.add(Effect{Kind: FxTouch, Token: k.token})
		}
		left = append(left, k)
	}
	c.held = left
	if c.readyAt <= now {
		change := Effect{Kind: FxReady}
		if leaves := c.changeReady(now); leaves {
			change = Effect{Kind: FxLeave, Deadline: c.readyAt}
		}
		change.Count = int(c.ready)
		c.recorder.record(now, runnote.Credit{Channel: c.cfg.Channel, Ready: int(c.ready), For: c.readyAt - now}, fx)
		fx.add(change)
	}
	if c.pauseAt <= now {
		until := now + c.rng.Between(1, c.plan.DeafFor)
		c.pauseAt = until + c.plan.DeafEvery
		c.recorder.record(now, runnote.Deaf{Channel: c.cfg.Channel, For: until - now}, fx)
		fx.add(Effect{Kind: FxPause, Deadline: until})
	}
}
