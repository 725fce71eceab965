package sim

import (
	"fmt"
	"slices"
	"strings"

	"pestle/broker/nsq"
	"pestle/broker/step"
	"pestle/history"
	"pestle/history/random"
	"pestle/run"
	"pestle/sim/invariant"
)

const (
	// epiloguePatience is how long healthy brokers may take for anything that the epilogue
	// waits for, including elections.
	epiloguePatience = 15 * second
	// settleTime is enough for a command to reach a broker, and for the broker to propose
	// the change that it causes.
	settleTime = 60 * millisecond
	// probePrefix starts the name of every topic of the epilogue.
	probePrefix = "probe"
)

// epilogue runs checks that need the cluster to themselves, after the workload has ended and
// the brokers have stopped. It restarts the brokers and acts as their only client. Its
// methods read like a script: those that wait process the world's events meanwhile, and
// return at once after the first violation. It has no history, and reports only violations.
type epilogue struct {
	*process
	members []*broker
	draws   *random.Stream
	limits  nsq.Limits // the limits with which the brokers run
	conns   []*probeConn
	skipped int64  // total idle time that was skipped, in ns
	check   string // the invariant that is being checked

	overloads bool    // the capacities are limited, and overload-stable takes the place of steady-lead
	loaded    bool    // the load of an overload is being offered
	resetEnds int64   // time until which the reset after that load counts as a fault
	flooded   *broker // broker whose disk gets far more than it can store during an overload, or nil

	misconfigure func(*step.Config) // changes the configuration of the next broker that starts; usually nil
	mayExit      *broker            // the broker that is expected to exit, or nil
	lastWords    string             // the reason that mayExit gave for its exit
}

// survivors returns the brokers that take part in the cluster and have intact disks, or nil
// if they are not a majority of every group.
func (w *world) survivors() (list []*broker) {
	for _, b := range w.brokers {
		if b.ready && b.core.TakesPart() && b.diskReliable() && !b.leaving && groupsOf(b.core) == w.groups() {
			list = append(list, b)
		}
	}
	for _, b := range list {
		for group := range w.groups() {
			voters := b.core.Voters(group)
			present := 0
			for _, other := range list {
				if slices.Contains(voters, other.number) {
					present++
				}
			}
			if present <= len(voters)/2 || present < len(list) {
				return nil
			}
		}
	}
	return list
}

// runEpilogue runs the checks that the plan selects, unless the run has already failed.
func (w *world) runEpilogue() {
	s := w.plan.Simulation
	if !s.HasEpilogue() || len(w.lastMembers) == 0 || !w.runMachine.WarmedUp() || w.halted() {
		return
	}
	e := &epilogue{process: w.add("probe", "", 0), members: w.lastMembers, draws: random.New(w.seed, "epilogue"), check: invariant.Restart}
	e.node, w.epilogue, w.machineEvents = e, e, nil
	e.limits = e.drawLimits()
	e.start(w.now())
	if s.WrongStarts {
		e.checkWrongFlags()
	}
	e.startMembers()
	if s.WrongStarts {
		e.checkEmptyDirectory()
	}
	if s.Limits {
		e.checkLimits()
	}
	if s.LongWaits > 0 {
		e.checkLongWaits()
	}
	if s.Overload != nil {
		e.checkOverload()
	}
	if s.FullDisks != nil {
		e.checkFullDisks()
	}
}

// configure applies the settings of the epilogue, if it has begun.
func (e *epilogue) configure(cfg *step.Config) {
	if e == nil {
		return
	}
	if cfg.Limits = e.limits; e.misconfigure != nil {
		e.misconfigure(cfg)
		e.misconfigure = nil // the checks of the disk need the right configuration
	}
}

func isProbeTopic(topic string) bool { return strings.HasPrefix(topic, probePrefix) }

func (e *epilogue) boot(int64)         {}
func (e *epilogue) terminate(int64)    {}
func (e *epilogue) gone(int64, bool)   {}
func (e *epilogue) due() (int64, bool) { return 0, false }

// violate reports a violation of the invariant that is being checked.
func (e *epilogue) violate(target, format string, args ...any) {
	if !e.halted() {
		e.reportViolation(e.now(), target, &invariant.Breach{Name: e.check, Detail: fmt.Sprintf(format, args...)})
	}
}

// announce adds what the epilogue does next to the trace and the debug log.
func (e *epilogue) announce(format string, args ...any) {
	e.traceMoment(e.now(), e.name, history.Moment{Code: history.MomentLogLine, What: fmt.Sprintf(format, args...)}, "", 0)
}

// await processes events until done returns true, for at most the given virtual time. It
// reports whether done returned true.
func (e *epilogue) await(within int64, done func() bool) bool {
	until := e.now() + within
	for !e.halted() {
		if done() {
			return true
		}
		ev, ok := e.queue.Take(min(until, e.until.Time))
		if !ok {
			e.stopped = until > e.until.Time
			return false
		}
		e.dispatch(ev)
		e.checkExits()
	}
	return false
}

// poll is like await with epiloguePatience, for a condition that is too expensive to test
// after every event.
func (e *epilogue) poll(done func() bool) bool {
	for until := e.now() + epiloguePatience; e.now() < until && !e.halted(); e.sleep(taskPollEvery) {
		if done() {
			return true
		}
	}
	return false
}

func (e *epilogue) sleep(d int64) { e.await(d, func() bool { return false }) }

// checkExits reports brokers that have exited by themselves. The run's state machine, which
// does that during the workload, has ended.
func (e *epilogue) checkExits() {
	for _, ev := range e.machineEvents {
		switch {
		case ev.Kind != run.Exited || ev.End == run.Killed || ev.End == run.InOrder:
		case ev.End == run.ByItself && e.mayExit != nil && e.mayExit.name == ev.Process:
			e.lastWords = ev.Text
		default:
			e.violate(ev.Process, "%s exited although no fault was active: %s", ev.Process, ev.Text)
		}
	}
	e.machineEvents = e.machineEvents[:0]
}

// startMembers starts the brokers that are down and waits until the cluster has settled.
func (e *epilogue) startMembers() {
	for _, b := range e.members {
		if !b.running {
			b.start(e.now())
		}
	}
	e.settle()
}

// stopMember shuts a broker down gracefully and waits for its exit.
func (e *epilogue) stopMember(b *broker) {
	b.post(e.now(), evTerminate, 0)
	e.await(epiloguePatience, func() bool { return !b.running })
}

// settle waits until every group has a leader, and every running broker has applied all
// entries and has nothing left to write or receive.
func (e *epilogue) settle() {
	if e.sleep(settleTime); !e.await(epiloguePatience, e.isSettled) {
		e.violate(e.members[0].name, "the brokers did not elect leaders and apply all entries within %d s, although no fault was active", epiloguePatience/second)
	}
}

func (e *epilogue) isSettled() bool {
	if e.peers.InTransit() || slices.ContainsFunc(e.members, func(b *broker) bool { return b.running && (!b.ready || len(b.batch) > 0 || b.changesDiskNow()) }) {
		return false
	}
	for group := range e.groups() {
		lead := e.world.process(e.leaderOf(group))
		if lead == nil {
			return false
		}
		want := e.brokerOf(lead).core.View(group)
		for _, b := range e.members {
			if !b.running {
				continue
			}
			if v := b.core.View(group); v.Applied != want.Last || v.Term != want.Term || v.Lead != want.Lead {
				return false
			}
		}
	}
	return true
}

// time returns the time that has passed for the brokers: virtual time plus skipped time.
func (e *epilogue) time() int64 { return e.now() + e.skipped }

// skip lets idle time pass on all brokers' clocks at no cost. The cluster must be settled or
// stopped, because a message in transit would appear to have been delayed for that long.
func (e *epilogue) skip(by int64) {
	if by <= 0 || e.halted() {
		return
	}
	e.announce("skips %d ms of idle time", by/millisecond)
	e.skipped += by
	for _, b := range e.brokers {
		b.clock.Skip(e.now(), by)
		b.resetTimer(e.now())
	}
}

func (e *epilogue) anyMember() *broker { return e.members[e.draws.Below(int64(len(e.members)))] }

// channelStats returns a channel's statistics from the leader of its topic, or nil if the
// topic has no leader or no such channel.
func (e *epilogue) channelStats(topic, channel string) *step.ChannelStats {
	for _, b := range e.members {
		if !b.ready {
			continue
		}
		if t := b.core.Meta.ByName[topic]; t == nil || !b.core.View(t.Group).Leads {
			continue
		}
		s := b.stats(e.now())
		for i := 0; s != nil && i < len(s.Topics); i++ {
			t := &s.Topics[i]
			if j := slices.IndexFunc(t.Channels, func(c step.ChannelStats) bool { return c.Name == channel }); t.Name == topic && j >= 0 {
				return &t.Channels[j]
			}
		}
	}
	return nil
}
