package trials

import (
	"strconv"

	"pestle/internal/appnote"
)

// This file paces the producers, and the readings of the effects.

const (
	// An input follows the effect of the previous one. While that effect is missing, the interval
	// grows from firstInterval to lastInterval, so that an outage leaves only a short backlog.
	firstInterval, lastInterval = 200 * millisecond, second
	// streamInterval is the shortest time between the inputs of a steady load.
	streamInterval = 25 * millisecond
	// afterglow is the time for the steps that follow an effect, such as an acknowledgement.
	afterglow = 300 * millisecond
	// A burst has as many inputs as take burstTime to handle, within these bounds.
	burstTime                   = 2 * second
	smallestBurst, largestBurst = 2, 8
)

// traffic sends the inputs.
type traffic struct {
	*bench
	handling  int64            // median time from the send of an input until its effect is found
	readAt    int64            // every effect that existed at this time has been found
	foundAt   int64            // when an effect was last found, even a repeated one
	absent    int              // the number of effects that had been found, and that the latest listing lacks
	turn      int              // counts the Send commands, which go to the producers in turn
	checking  bool             // the check of the whole application is in progress
	malformed string           // the outcome of the latest malformed input, or "" while it has none
	outlook   *appnote.Outlook // the host's answer to the latest Assess, or nil
	runFailed bool             // such an answer has shown that the run has certainly failed
}

func (tr *traffic) observe(note appnote.Note) {
	switch n := note.(type) {
	case appnote.EffectsRead:
		tr.readAt = tr.world.Now() - n.Took
	case appnote.Effect:
		tr.foundAt = tr.world.Now()
	case appnote.EffectsAbsent:
		tr.absent = n.Count
	case appnote.SentMalformed:
		tr.malformed = n.Outcome
	case appnote.Outlook:
		tr.outlook = &n
		tr.runFailed = tr.runFailed || n.Failed
	}
}

// assess returns the task that brings traffic.outlook up to date.
func (tr *traffic) assess() task {
	ask := do(func() {
		tr.outlook = nil
		tr.world.Do(Command{Kind: Assess})
	})
	return inOrder(ask, func() bool { return tr.outlook != nil })
}

// assessFailure returns the task that brings traffic.runFailed up to date.
func (tr *traffic) assessFailure() task {
	if tr.plan.Standard == nil || tr.runFailed {
		return inOrder()
	}
	return tr.assess()
}

// send asks for n inputs. With a list of faults, the producers send at their own rate instead.
func (tr *traffic) send(n int) {
	if tr.plan.Standard == nil {
		return
	}
	tr.turn++
	tr.request(Command{Kind: Send, Name: tr.plan.Workload.Producers[tr.turn%len(tr.plan.Workload.Producers)].Name, Count: n})
}

// request gives a command for Count inputs to the producer Name.
func (tr *traffic) request(c Command) {
	if tr.tracer.learned && c.Count == 1 && tr.inputs.NewestDone == tr.inputs.Sent {
		tr.world.Do(Command{Kind: Expect, Name: c.Name + "-" + strconv.Itoa(tr.nextCounter(c.Name))})
	}
	tr.world.Do(c)
}

// nextCounter returns the last part of the id of a producer's next input.
func (tr *traffic) nextCounter(producer string) int {
	return tr.inputs.SentBy(producer) + 1
}

// sendAll returns the task that sends n inputs, and waits for a while until the last is accepted.
func (tr *traffic) sendAll(n int) task {
	return decide(func() task {
		last := tr.inputs.Sent + n
		tr.send(n)
		return tr.within(tr.slowInput(), func() bool { return tr.inputs.NewestAccepted >= last })
	})
}

func (tr *traffic) burst() int {
	return int(min(max(burstTime/max(tr.handling, 1), smallestBurst), largestBurst))
}

// feeding returns the task that sends inputs one by one while t runs.
func (tr *traffic) feeding(t task) task { return tr.feedingIf(func() bool { return true }, t) }

// feedingWhileAccepted is like feeding, but sends no input while the previous one is being retried.
// Each of a caller's many retries keeps the clock from skipping.
func (tr *traffic) feedingWhileAccepted(t task) task {
	return tr.feedingIf(func() bool { return tr.inputs.NewestAccepted == tr.inputs.Sent }, t)
}

func (tr *traffic) feedingIf(may func() bool, t task) task {
	var next int64
	interval, awaited := firstInterval, 0
	return func() bool {
		if t() {
			for range tr.plan.Workload.Producers {
				tr.send(0)
			}
			return true
		}
		if answered := tr.inputs.NewestDone >= awaited; may() && (answered || tr.world.Reached(next)) {
			interval = tr.nextInterval(interval, answered)
			tr.send(1)
			awaited, next = tr.inputs.Sent+1, tr.world.Now()+max(interval, tr.shortestInterval())
			tr.world.Reached(next)
		}
		return false
	}
}

// pacing returns the task that sends an input at each interval while t runs.
func (tr *traffic) pacing(interval int64, t task) task {
	var next int64
	return func() bool {
		if t() {
			return true
		}
		if tr.world.Reached(next) {
			tr.send(1)
			next = tr.world.Now() + interval
			tr.world.Reached(next)
		}
		return false
	}
}

// shortestInterval returns the least time for which an effect is awaited before the next input. In a
// check, an input that is sent during the listing of the previous one would cost a further listing.
func (tr *traffic) shortestInterval() int64 {
	if tr.checking && tr.world.Skips() {
		return 2 * tr.handling
	}
	return tr.handling
}

// nextInterval returns the longest time between two inputs. If time is skipped, it grows without a
// limit, because each input makes the jumps exact for a while. No time is skipped before the first effect,
// and a consumer that subscribes late needs a new input soon.
func (tr *traffic) nextInterval(previous int64, answered bool) int64 {
	switch {
	case answered:
		return firstInterval
	case tr.world.Skips() && tr.inputs.Done > 0:
		return previous * 2
	}
	return min(previous*5/4, lastInterval)
}

// lazily returns the task that runs t, which waits for no effect. The check that follows each trial
// has the effects read promptly again.
func (b *bench) lazily(t task) task {
	return inOrder(b.command(ReadLazily, ""), t)
}

// readEffects returns the task that waits for a new reading of the effects, which is otherwise rare if
// time is skipped.
func (tr *traffic) readEffects() task {
	const listWithin = 20 * second
	return decide(func() task {
		asked := tr.world.Now()
		if !tr.world.Skips() {
			return nil
		}
		return inOrder(tr.command(ReadPromptly, ""), tr.command(ReadNow, ""), tr.within(listWithin, func() bool { return tr.readAt >= asked }))
	})
}

// streaming returns the task that sends inputs without waiting for their effects while t runs, until
// enough reports true. A slow application gets only a few.
func (tr *traffic) streaming(enough func() bool, t task) task {
	var next int64
	left := tr.burst() * tr.burst()
	return func() bool {
		if left > 0 && !enough() && tr.world.Reached(next) {
			tr.send(1)
			left, next = left-1, tr.world.Now()+max(streamInterval, tr.handling/largestBurst/2)
			tr.world.Reached(next)
		}
		return t()
	}
}

// idle returns the task that waits until the application has nothing to do. It does not wait
// for an input that is lost, or that the broker will deliver again later.
func (tr *traffic) idle() task {
	return tr.within(tr.fleet.patience(), inOrder(tr.sleep(afterglow), func() bool {
		if tr.inputs.NewestDone == tr.inputs.Sent {
			return tr.world.Reached(tr.inputs.ActiveAt + afterglow)
		}
		return tr.world.Reached(tr.inputs.ActiveAt + tr.slowInput())
	}))
}

// slowInput returns the time after which an input to an idle application is no longer awaited.
func (tr *traffic) slowInput() int64 {
	if tr.handling == 0 {
		return max(tr.plan.Phases.Recovery, 2*tr.fleet.startup)
	}
	return second + 3*tr.handling
}

// caughtUp reports whether every input has had its effect, or the effects have stopped. The newest input
// may overtake others, whose writes would then be taken for those of an idle service.
func (tr *traffic) caughtUp() bool {
	const longestGap = 3 * second
	return tr.inputs.Done == tr.inputs.Sent || tr.world.Reached(tr.inputs.ActiveAt+longestGap)
}

// aim returns the task that ends the given time after the next send, or at once for the time 0.
func (tr *traffic) aim(after int64) task {
	return decide(func() task {
		before := tr.inputs.Sent
		if after > 0 {
			return inOrder(tr.within(tr.slowInput(), func() bool { return tr.inputs.Sent > before }), tr.sleep(after))
		}
		return nil
	})
}

// probing returns the task that sends inputs at growing intervals while t runs. It reads the effects
// only once for each input, because that takes longer than the skipping of the time in between.
func (tr *traffic) probing(t task) task {
	const growth = 3
	pause := tr.slowInput()
	probes := repeat(func(int) task {
		rest := tr.sleep(pause)
		pause *= growth
		tr.send(1)
		return inOrder(tr.sleep(tr.slowInput()), tr.command(ReadIfChanged, ""), rest)
	})
	return tr.lazily(func() bool { return t() || probes() })
}

func (tr *traffic) untilAccepted(limit int64) task {
	return decide(func() task {
		before := tr.inputs.NewestAccepted
		return tr.within(limit, func() bool { return tr.inputs.NewestAccepted > before })
	})
}
