package trials

import (
	"cmp"
	"slices"

	"pestle/faults"
	"pestle/internal/appnote"
	"pestle/internal/form"
)

// This file takes the brokers, the stores and the other peers of the application away.

const (
	shortOutage = second
	// untilLong stands for the length of a long outage, which depends on whether time can be skipped.
	untilLong = -1
	// longestFreeze bounds the pause of the brokers that makes a send time out.
	longestFreeze = 6 * second
)

// outages lists the trials that take a peer away.
type outages struct{ *bench }

// absence is one way to take a peer away.
type absence struct {
	whose, how string
	strike     func(t *trial, meanwhile task) task
}

// byFault returns the absence that a kind of fault on some processes causes.
func (o *outages) byFault(whose string, kind faults.Kind, targets ...string) absence {
	return absence{whose, string(kind), func(t *trial, meanwhile task) task { return t.strike(kind, meanwhile, targets...) }}
}

// outage returns the trial that takes a peer away for some time, or with untilLong for as long as a
// long outage lasts.
func (o *outages) outage(name string, away absence, length int64, busy bool) *trial {
	t := o.newTrial(appnote.Outage, "outage/"+name, "")
	before, state := inOrder(), "idle"
	during := func(wait task) task { return wait }
	if busy {
		before, state = t.getBusy(o.steps), "busy"
		during = o.traffic.feeding
	}
	if busy && length == untilLong && o.plan.Application.OwnInputs() {
		during = o.traffic.feedingWhileAccepted
	}
	lasting := func(length int64) string {
		return "an outage of " + away.whose + " (" + away.how + ", " + form.FormatDuration(length) + ") while the application is " + state
	}
	meanwhile := during(o.sleep(length))
	if length == untilLong {
		meanwhile = o.longOutage(during, func(lasted int64) { t.correct(lasting(lasted)) })
		t.reword = func() { t.what = lasting(o.expectedLength(o.plan.Standard.Outage, o.plan.Standard.Long.Outage)) }
	} else {
		t.what = lasting(length)
	}
	t.run = o.lazily(inOrder(before, decide(func() task { return away.strike(t, meanwhile) })))
	return t
}

// usualOutages returns a short and a long outage of the idle and of the busy application. A client
// sees a crash and a graceful stop differently, so two consecutive seeds have each in every situation.
func (o *outages) usualOutages(prefix string, crash, stop absence) (shortIdle, shortBusy, longIdle, longBusy *trial) {
	one, other := crash, stop
	if o.plan.Seed%2 == 0 {
		one, other = other, one
	}
	shortIdle = o.outage(prefix+"short-idle", other, shortOutage, false)
	shortBusy = o.outage(prefix+"short-busy", one, shortOutage, true)
	longIdle = o.outage(prefix+"long-idle", one, untilLong, false)
	longBusy = o.outage(prefix+"long-busy", other, untilLong, true)
	return shortIdle, shortBusy, longIdle, longBusy
}

// outageTrials returns the outages of all brokers at once.
func (o *outages) outageTrials() []*trial {
	if len(o.fleet.brokers) == 0 {
		return nil
	}
	by := func(kind faults.Kind) absence {
		return o.byFault("the broker", o.plan.OutageBy(kind), o.fleet.brokers...)
	}
	shortIdle, shortBusy, longIdle, longBusy := o.usualOutages("", by(faults.Kill), by(faults.Stop))
	list := append([]*trial{shortIdle, shortBusy, longIdle, longBusy}, o.crashWithWaitingWork("", by(faults.Kill))...)
	if o.plan.RepeatsCount() { // a retried send stores an input twice
		list = append(list, o.outage("freeze", by(faults.Pause), min(o.plan.Workload.Timeout+shortOutage/2, longestFreeze), true))
	}
	return list
}

// storeTrials returns the outages of each store, and of every other peer apart from the brokers.
func (o *outages) storeTrials() (list []*trial) {
	var crashed []string
	if len(o.fleet.brokers) > 0 {
		crashed = append(crashed, o.plan.Target.Title)
	}
	for _, store := range o.fleet.stores {
		if s := o.plan.Application.Service(store.service); !s.InMemory {
			list = append(list, o.crashesOf(store)...)
			crashed = append(crashed, cmp.Or(s.Compose, s.Name))
		}
	}
	for _, peer := range o.tracer.peers {
		if !slices.Contains(crashed, peer) {
			list = append(list, o.cutsOf(peer)...)
		}
	}
	return list
}

// cutsOf returns the outages of a peer that Pestle must not or cannot kill. Only the instances lose
// their connections, so the inputs of a busy outage wait for certain.
func (o *outages) cutsOf(peer string) []*trial {
	cut := absence{peer, "cut", func(t *trial, meanwhile task) task { return t.cut(peer, meanwhile) }}
	shortIdle, shortBusy, longIdle, longBusy := o.usualOutages(o.tracer.peerKeys[peer]+"/", cut, cut)
	return []*trial{shortIdle, shortBusy.optionalIf(true), longIdle.optionalIf(true), longBusy}
}

// crashesOf returns crashes of a store just after an effect, which it may not have written out yet,
// and then the outages that a broker gets.
func (o *outages) crashesOf(store *instance) (list []*trial) {
	for _, name := range []string{"recent", "recent-2", "recent-3"} { // a crash may just follow a flush
		list = append(list, o.crashAfterEffect(name, store.name, store.service))
	}
	prefix := store.name + "/"
	crash := o.byFault(store.service, o.plan.StoreCrash(), store.name)
	list = append(list, o.outage(prefix+"busy", crash, shortOutage, true))
	shortIdle, _, longIdle, longBusy := o.usualOutages(prefix, crash, o.byFault(store.service, faults.Stop, store.name))
	return slices.Concat(list, []*trial{shortIdle, longIdle.optionalIf(true), longBusy}, o.crashWithWaitingWork(prefix, crash))
}

// crashWithWaitingWork returns the trial that crashes a peer while accepted inputs wait for paused
// instances. In the other outages, a fast application may have left nothing to lose. It returns no
// trial if the only instances are those that accept the inputs.
func (o *outages) crashWithWaitingWork(prefix string, crash absence) []*trial {
	workers := o.fleet.workers()
	if len(workers) == 0 {
		return nil
	}
	t := o.newTrial(appnote.Outage, "outage/"+prefix+"waiting", "an outage of "+crash.whose+" ("+crash.how+") while inputs wait for the application")
	t.run = o.lazily(decide(func() task {
		paused := o.inject(faults.Pause, "", namesOf(workers)...)
		before := o.inputs.Sent
		return inOrder(paused.begun, o.traffic.sendAll(largestBurst), decide(func() task {
			if o.inputs.NewestAccepted <= before {
				return nil
			}
			return crash.strike(t, inOrder())
		}), paused.heal)
	}))
	return []*trial{t}
}

// crashAfterEffect returns the trial that crashes a store while effects keep arriving. A single
// effect would not do: listing it can take longer than the store's next flush.
func (o *outages) crashAfterEffect(name, store, service string) *trial {
	t := o.newTrial(appnote.Outage, "outage/"+store+"/"+name, "a crash of "+service+" just after an effect")
	t.run = decide(func() task {
		before := o.inputs.Sent
		return o.traffic.streaming(func() bool { return t.done }, inOrder(o.within(o.fleet.patience(), func() bool { return o.inputs.NewestDone > before }), decide(func() task {
			return t.strike(o.plan.StoreCrash(), o.sleep(shortOutage), store)
		})))
	})
	return t
}

// longOutage returns the task that lasts as long as a long outage. first runs during its usual length.
// If the outage ends early, cut is called with its length in whole seconds.
func (o *outages) longOutage(first func(task) task, cut func(lasted int64)) task {
	return decide(func() task {
		wait := o.beginWait(appnote.OutageWait, o.plan.Standard.Outage, o.plan.Standard.Long.Outage)
		backOff := do(func() { o.fleet.backingOff = o.world.Skips() })
		usual := inOrder(o.sleep(min(backOffAfter, wait.usual)), backOff, o.sleep(wait.usual-backOffAfter))
		// Coarse jumps make the timers of a client fire together, which can turn a hang into an exit.
		return inOrder(first(usual), o.quietly(wait.announcing("the end of the outage", wait.over)), do(func() {
			o.fleet.backingOff = false
			if wait.cut {
				cut((o.world.Now() - wait.began) / second * second)
			}
		}))
	})
}

// refuse is the tracer's name for the fault that keeps the instances from a peer.
const refuse = "refuse"

// cut is like strike, for a fault that leaves a peer alive. It resets the instances' connections to
// the peer, and refuses new ones while meanwhile runs.
func (t *trial) cut(peer string, meanwhile task) task {
	took := func() bool { return t.tracer.calls.answered && t.tracer.calls.impossible == "" }
	return inOrder(t.tracer.impair(Command{Kind: FailPeer, Fault: refuse, Name: peer}), do(t.tracer.release), decide(func() task {
		if !took() {
			return nil
		}
		t.struck()
		return meanwhile
	}), t.tracer.mend())
}
