package trials

import (
	"cmp"
	"slices"
	"strings"

	"pestle/faults"
	"pestle/internal/form"
	"pestle/scenarios"
)

// This file takes the brokers, the stores and the other peers of the application away.

const (
	shortOutage = second
	// untilLong stands for the length of a long outage, which depends on whether time can be skipped.
	untilLong = -1
	// longestFreeze bounds the pause of the brokers that makes a send time out.
	longestFreeze = 6 * second
)

// BrokerTitle returns the name of the brokers as a peer: the system's, as its description spells it, or else
// "the broker".
func BrokerTitle(t scenarios.Target) string {
	kind, _ := t.Describe() // the plan is valid
	for _, word := range strings.Fields(kind.About) {
		word = strings.Trim(word, ",:")
		if strings.EqualFold(word, kind.Name) && !kind.Own {
			return word
		}
	}
	return "the broker"
}

// absence is one way to take a peer away.
type absence struct {
	whose, how string
	strike     func(t *trial, meanwhile task) task
}

// byFault returns the absence that a kind of fault on some processes causes.
func (r *Runner) byFault(whose string, kind faults.Kind, targets ...string) absence {
	return absence{whose, string(kind), func(t *trial, meanwhile task) task { return r.strike(t, kind, meanwhile, targets...) }}
}

// outage returns the trial that takes a peer away for some time, or with untilLong for as long as a
// long outage lasts.
func (r *Runner) outage(name string, away absence, length int64, busy bool) *trial {
	t := &trial{name: "outage/" + name, slow: length == untilLong}
	before, state := inOrder(), "idle"
	during := func(wait task) task { return wait }
	if busy {
		before, state = r.getBusy(t, r.steps), "busy"
		during = r.feeding
	}
	if busy && length == untilLong && r.plan.Standard.Edition > 0 && r.plan.Workload.Application.OwnInputs() {
		during = r.feedingWhileAccepted
	}
	lasting := func(length int64) string {
		return "an outage of " + away.whose + " (" + away.how + ", " + form.FormatDuration(length) + ") while the application is " + state
	}
	meanwhile := during(r.sleep(length))
	if length == untilLong {
		meanwhile = r.longOutage(during, func(lasted int64) { r.correct(t, lasting(lasted)) })
		t.reword = func() { t.what = lasting(r.expectedLength(r.plan.Standard.Outage, r.plan.Standard.Long.Outage)) }
	} else {
		t.what = lasting(length)
	}
	t.run = r.lazily(inOrder(before, decide(func() task { return away.strike(t, meanwhile) })))
	return t
}

// usualOutages returns a short and a long outage of the idle and of the busy application. A client
// sees a crash and a graceful stop differently, so two consecutive seeds have each in every situation.
func (r *Runner) usualOutages(prefix string, crash, stop absence) (shortIdle, shortBusy, longIdle, longBusy *trial) {
	one, other := crash, stop
	if r.plan.Seed%2 == 0 {
		one, other = other, one
	}
	shortIdle = r.outage(prefix+"short-idle", other, shortOutage, false)
	shortBusy = r.outage(prefix+"short-busy", one, shortOutage, true).optionalIf(true)
	longIdle = r.outage(prefix+"long-idle", one, untilLong, false).optionalIf(true)
	longBusy = r.outage(prefix+"long-busy", other, untilLong, true)
	return shortIdle, shortBusy, longIdle, longBusy
}

// endThoroughly makes the check after the last of some trials include the standbys.
func endThoroughly(list ...*trial) []*trial {
	list[len(list)-1].thorough = true
	return list
}

// outageTrials returns the outages of all brokers at once.
func (r *Runner) outageTrials() []*trial {
	if len(r.brokers) == 0 {
		return nil
	}
	by := func(kind faults.Kind) absence { return r.byFault("the broker", r.plan.OutageBy(kind), r.brokers...) }
	shortIdle, shortBusy, longIdle, longBusy := r.usualOutages("", by(faults.Kill), by(faults.Stop))
	list := append([]*trial{shortIdle, shortBusy, longIdle, longBusy}, r.crashWithWaitingWork("", by(faults.Kill))...)
	if r.plan.RepeatsCount() { // a retried send stores an input twice
		list = append(list, r.outage("freeze", by(faults.Pause), min(r.plan.Workload.Timeout+shortOutage/2, longestFreeze), true))
	}
	return endThoroughly(list...)
}

// storeTrials returns the outages of each store, and of every other peer apart from the brokers.
func (r *Runner) storeTrials() (list []*trial) {
	var crashed []string
	if len(r.brokers) > 0 {
		crashed = append(crashed, BrokerTitle(r.plan.Target))
	}
	for _, store := range r.stores {
		if s := r.plan.Workload.Application.Service(store.service); !s.InMemory {
			list = append(list, r.crashesOf(store)...)
			crashed = append(crashed, cmp.Or(s.Compose, s.Name))
		}
	}
	for _, peer := range r.peers {
		if r.plan.Standard.Edition > 0 && !slices.Contains(crashed, peer) {
			list = append(list, r.cutsOf(peer)...)
		}
	}
	return list
}

// cutsOf returns the outages of a peer that Pestle must not or cannot kill. Only the instances lose
// their connections, so the inputs of a busy outage wait for certain.
func (r *Runner) cutsOf(peer string) []*trial {
	cut := absence{peer, "cut", func(t *trial, meanwhile task) task { return r.cut(t, peer, meanwhile) }}
	return endThoroughly(r.usualOutages(r.peerKeys[peer]+"/", cut, cut))
}

// crashesOf returns crashes of a store just after an effect, which it may not have written out yet,
// and then the outages that a broker gets.
func (r *Runner) crashesOf(store *instance) (list []*trial) {
	for i, name := range []string{"recent", "recent-2", "recent-3"} { // a crash may just follow a flush
		list = append(list, r.crashAfterEffect(name, store.name, store.service).optionalIf(i > 0))
	}
	prefix := store.name + "/"
	crash := r.byFault(store.service, r.plan.StoreCrash(), store.name)
	list = append(list, r.outage(prefix+"busy", crash, shortOutage, true).optionalIf(true))
	if r.plan.Standard.Edition > 0 {
		shortIdle, _, longIdle, longBusy := r.usualOutages(prefix, crash, r.byFault(store.service, faults.Stop, store.name))
		list = slices.Concat(list, []*trial{shortIdle, longIdle, longBusy}, r.crashWithWaitingWork(prefix, crash))
	}
	return endThoroughly(list...)
}

// crashWithWaitingWork returns the trial that crashes a peer while accepted inputs wait for paused
// instances. In the other outages, a fast application may have left nothing to lose. It returns no
// trial if the only instances are those that accept the inputs.
func (r *Runner) crashWithWaitingWork(prefix string, crash absence) []*trial {
	workers := r.workers()
	if r.plan.Standard.Edition == 0 || len(workers) == 0 {
		return nil
	}
	t := &trial{name: "outage/" + prefix + "waiting", what: "an outage of " + crash.whose + " (" + crash.how + ") while inputs wait for the application"}
	t.run = r.lazily(decide(func() task {
		paused := r.inject(faults.Pause, "", namesOf(workers)...)
		before := r.sent
		allAccepted := func() bool { return r.accepted >= before+largestBurst }
		return inOrder(paused.begun, do(func() { r.send(largestBurst) }), r.within(r.slowInput(), allAccepted), decide(func() task {
			if r.accepted <= before {
				return nil
			}
			return crash.strike(t, inOrder())
		}), paused.heal)
	}))
	return []*trial{t}
}

// workers returns the instances that are not needed to accept an input. The program that answers an
// HTTP request makes the first step.
func (r *Runner) workers() []*instance {
	if a := r.plan.Workload.Application; !a.OwnInputs() || a.Send.HTTP == nil {
		return r.instances
	}
	return slices.DeleteFunc(slices.Clone(r.instances), func(in *instance) bool { return len(r.steps) == 0 || in.service == r.steps[0].service })
}

// crashAfterEffect returns the trial that crashes a store while effects keep arriving. A single
// effect would not do: listing it can take longer than the store's next flush.
func (r *Runner) crashAfterEffect(name, store, service string) *trial {
	t := &trial{name: "outage/" + store + "/" + name, what: "a crash of " + service + " just after an effect"}
	t.run = decide(func() task {
		before := r.sent
		return r.streaming(func() bool { return t.done }, inOrder(r.within(r.patience(), func() bool { return r.done > before }), decide(func() task {
			return r.strike(t, r.plan.StoreCrash(), r.sleep(shortOutage), store)
		})))
	})
	return t
}
