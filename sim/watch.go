package sim

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"pestle/broker/step"
	"pestle/faults"
	"pestle/history"
	"pestle/sim/invariant"
	"pestle/sim/tenant"
)

const (
	// sampleEvery is after how many events at the earliest the disks of the
	// cluster are looked at again: it takes a recovery of each.
	sampleEvery = 2000
	// samplePiece is how many bytes on a disk put that off by one event more, and each
	// sampleLarge of them by as much again: large files are not to take a run's time.
	samplePiece, sampleLarge = 512, 2 << 20
	// statisticsEvery is how often every broker of a cluster is asked for its
	// statistics, so that somebody looks at them while faults are active.
	statisticsEvery = second
	// statesEvery is how often it is compared what the brokers of a cluster have
	// made of the same entries: soon enough to see what a restart has forgotten.
	statesEvery = 100 * millisecond
	// mostOutvoted is how long a broker may go on as leader, by its own clock, when
	// another one leads: twice the time in which it has to hear a majority.
	mostOutvoted = 1600 * millisecond
	// mostUnfit is how long one may that is not to, or whose disk does not answer: it has
	// to notice that, and to find another one.
	mostUnfit = 2500 * millisecond
)

// watch looks at what the brokers of a run show, from outside.
type watch struct {
	*invariant.Watch
	nextSample uint64            // in events of the trace
	stored     map[uint32]uint64 // offset, by partition, up to which messages are known
	breach     *invariant.Breach
	promised   bool // a client was told too early that a message is stored, and the run goes on: it may get lost
	blind      bool // the only copy of what is stored may be lost, and is no fault of the broker
}

// over reports that nothing more is looked at.
func (w *watch) over() bool { return w.breach != nil || w.blind }

// look compares what a broker shows after an event with what must be true.
func (b *broker) look(now int64) {
	w := b.watch
	if w.over() {
		return
	}
	w.Now = now
	if slices.Contains(b.fx.Points, step.PointTimeoutNow) {
		w.HandsOver(b.number)
	}
	if slices.Contains(b.fx.Points, step.PointBodiesFetched) {
		w.GetsOn(b.number)
	}
	if b.wiped && b.core.TakesPart() {
		b.breached(now, &invariant.Breach{Name: invariant.UsedOnce, Detail: b.name + " votes and acknowledges under the id that it had before its disk was emptied"})
		return
	}
	if work := b.core.Idle(); work != "" {
		b.breached(now, &invariant.Breach{Name: invariant.NoIdling, Detail: b.name + " has " + work + ", and does nothing"})
		return
	}
	if slices.Contains(b.fx.Points, step.PointMembersChanged) {
		for group := range groupsOf(b.core) {
			if b.breached(now, w.Votes(group, b.core.View(group).Applied, b.core.Voters(group))) {
				return
			}
		}
	}
	if slices.Contains(b.fx.Points, step.PointBodyMoved) || slices.Contains(b.fx.Points, step.PointSnapshotInstalled) {
		b.lookAtBodies(now)
	}
	for group := range groupsOf(b.core) {
		before := w.Applied(group)
		if b.breached(now, w.Show(b.number, group, viewOf(b.core, group))) {
			return
		}
		if group > 0 && b.breached(now, b.lookAtTime(group)) {
			return
		}
		if group > 0 && w.Applied(group) > before {
			b.core.Stored(group, w.stored, w.Stores)
		}
		if w.Applied(group) > before && b.trace.events >= w.nextSample {
			stored := uint64(b.stored())
			w.nextSample = b.trace.events + max(sampleEvery, stored/samplePiece)*(1+stored/sampleLarge)
			if b.breached(now, b.world.majority(group)) {
				return
			}
		}
	}
}

// breached ends the run when an invariant is broken; the checker finds it in
// the history. It reports whether one is. A promise that came too early ends nothing:
// the logs are right all the same, and a fault can show what the promise was worth.
func (b *broker) breached(now int64, found *invariant.Breach) bool {
	return b.world.breached(now, b.name, found)
}

func (w *world) breached(now int64, target string, found *invariant.Breach) bool {
	if found == nil {
		return false
	}
	if found.Name == invariant.Acknowledged {
		w.watch.promised = true
	} else {
		w.watch.breach = found
	}
	text := found.Name + ": " + found.Detail
	w.traceMoment(now, target, Moment{Code: history.MomentInvariantBroken, What: "breaks the invariant " + text}, found.Name, 0)
	w.note(history.Event{Ev: history.Note, What: history.NoteInvariant, Target: target, Text: text})
	return true
}

// lookAtTime compares a broker's log time with that of its entries.
func (b *broker) lookAtTime(group uint32) *invariant.Breach {
	clock, stamp := b.core.LogTime(group)
	if slices.Contains(b.fx.Points, step.PointSnapshotInstalled) { // a heartbeat may have come right behind it
		clock = min(clock, stamp)
	}
	return b.watch.Time(b.number, group, clock, stamp)
}

// lookAtSurplus looks for messages that a broker keeps for nobody.
func (b *broker) lookAtSurplus(now int64) {
	for group := uint32(1); group < groupsOf(b.core); group++ {
		if topic, offset, found := b.core.Surplus(group); found {
			b.breached(now, &invariant.Breach{Name: invariant.LetGo, Detail: fmt.Sprintf(
				"%s stores message %d of topic %s, which no channel needs", b.name, offset, topic)})
			return
		}
	}
}

// lookForStrays looks for topics that were deleted and whose messages a broker still has
// when it had time to let go of them.
func (w *world) lookForStrays(now int64) {
	for _, b := range w.brokers {
		if !w.watch.over() && b.ready && b.core.TakesPart() {
			if topic := b.core.Stray(); topic != "" && (!w.tenants.own(topic) || w.tenants.settled(now)) {
				b.breached(now, &invariant.Breach{Name: invariant.LetGo, Detail: b.name + " still has what belongs to topic " + topic + ", which was deleted"})
			}
		}
	}
}

// lookAtLost looks for messages that a broker has given up, while another one must
// have them: it has applied as much, and its disk has lost nothing.
func (b *broker) lookAtLost(now int64) {
	for group := uint32(1); group < groupsOf(b.core); group++ {
		applied := b.core.View(group).Applied
		whole := slices.IndexFunc(b.brokers, func(o *broker) bool {
			return o != b && o.ready && o.core.TakesPart() && o.honest() && group < groupsOf(o.core) && o.core.View(group).Applied >= applied
		})
		for _, x := range b.core.Bodies(group, b.peek) {
			if x.Lost && x.Where.File != 0 && whole >= 0 {
				b.breached(now, &invariant.Breach{Name: invariant.Repair, Detail: fmt.Sprintf(
					"%s has given up a message of %d bytes that is damaged at offset %d of journal file %d, and %s has it", b.name, x.Size, x.Where.Offset, x.Where.File, b.brokers[whole].name)})
				return
			}
		}
	}
}

// lookAtStatistics checks the statistics that a broker gave.
func (b *broker) lookAtStatistics(now int64, s *step.Stats) {
	if b.watch.over() {
		return
	}
	if s.Quarantine != "" && b.honest() {
		b.breached(now, &invariant.Breach{Name: invariant.Quarantine, Detail: b.name + " takes part in nothing although its disk has lost nothing: " + strings.TrimSpace(s.Quarantine)})
		return
	}
	for _, t := range s.Topics { // nobody ever reads the others
		if t.Name != b.plan.Workload.Topic && !b.tenants.own(t.Name) && t.Depth != t.MessageCount {
			b.breached(now, &invariant.Breach{Name: invariant.Statistics, Detail: fmt.Sprintf(
				"%s shows that %d messages wait in topic %s, which has no channel and got %d", b.name, t.Depth, t.Name, t.MessageCount)})
			return
		}
	}
	b.breached(now, invariant.OfStatistics(s, b.credit))
}

// knownWithin is how long it may take, in nanoseconds, until a leader knows how far a
// broker is that has started (seed 9400308 of everything).
const knownWithin = 1_000_000_000

// lookAtStop looks whether a broker that ends in order has written down what was
// finished when it was told to, and has left the lead to others. NSQ answers no FIN, so
// one that came later may be lost. A broker that was kept from it is excused.
func (b *broker) lookAtStop(now int64) {
	if b.watch.over() || slices.ContainsFunc(b.world.active, func(f faults.Fault) bool { return f.Kind != faults.Stop }) ||
		slices.ContainsFunc(b.brokers, func(o *broker) bool { return o != b && (!o.ready || o.stopping || now < o.since+knownWithin) }) {
		return
	}
	for group := uint32(0); len(b.brokers) > 1 && group < groupsOf(b.core); group++ {
		if b.core.View(group).Leads {
			b.breached(now, &invariant.Breach{Name: invariant.OrderlyStop, Detail: fmt.Sprintf(
				"%s stops in order while it leads group %d, which has to wait for an election, though the others are well", b.name, group)})
			return
		}
	}
	_, written := b.core.Finished()
	for _, channel := range slices.Sorted(maps.Keys(written)) {
		if written[channel] < b.finished[channel] {
			b.breached(now, &invariant.Breach{Name: invariant.OrderlyStop, Detail: fmt.Sprintf(
				"%s stops in order, and has written down of channel %d that %d messages are finished, but %d were when it was told to", b.name, channel, written[channel], b.finished[channel])})
			return
		}
	}
}

// lookAtClients looks whether every client in the statistics, as they are made, has
// a connection.
func (b *broker) lookAtClients(now int64, s *step.Stats) {
	if s == nil || b.watch == nil || b.watch.breach != nil {
		return
	}
	clients := slices.Clone(s.Producers)
	for _, t := range s.Topics {
		for _, c := range t.Channels {
			clients = append(clients, c.Clients...)
		}
	}
	there := map[string]bool{}
	//det:orderfree they are put into a set
	for _, l := range b.conns {
		there[l.remote] = true
	}
	for _, c := range clients {
		if !there[c.RemoteAddress] {
			b.breached(now, &invariant.Breach{Name: invariant.Statistics, Detail: b.name + " shows the client " + c.ClientID + " on a connection that is gone: " + c.RemoteAddress})
			return
		}
	}
}

// credit is the highest RDY that a client sends.
func (w *world) credit(client string) int64 {
	for _, c := range w.plan.Workload.Consumers {
		if c.Name == client {
			return int64(c.InFlight)
		}
	}
	return tenant.MostReady
}

// askStatistics asks every broker that serves, now and again later.
func (w *world) askStatistics(now int64) {
	for _, b := range w.brokers {
		if b.ready {
			if !w.watch.over() {
				b.lookAtSurplus(now)
			}
			if wrong := b.core.Miscounted(); wrong != "" && !w.watch.over() {
				b.breached(now, &invariant.Breach{Name: invariant.Statistics, Detail: b.name + " has miscounted in " + wrong})
			}
			if !w.watch.over() {
				b.lookAtLost(now)
			}
			if !w.watch.over() {
				b.lookAtBodies(now)
			}
			w.ask(now, b.process, step.Request{Kind: step.ReqStats})
		}
	}
	w.later(now+statisticsEvery, evStatistics, 0, 0)
}

// compareStates looks whether brokers that have applied the same hold the same,
// and who leads that should not.
func (w *world) compareStates(now int64) {
	w.lookAtReigns(now)
	for _, b := range w.brokers {
		b.lookAtLead(now)
		if !b.ready || !b.core.TakesPart() || !b.honest() {
			continue
		}
		for group := range groupsOf(b.core) {
			if v := b.core.View(group); v.Whole && !w.watch.over() {
				b.breached(now, w.watch.Holds(b.number, group, v.Applied, b.core.State(group, b.peek)))
			}
		}
	}
	w.later(now+statesEvery, evStates, 0, 0)
}

// lookAtReigns finds the leaders that nothing keeps from a majority: no fault is on
// them, on the others of that majority, or between them.
func (w *world) lookAtReigns(now int64) {
	w.watch.Now = now
	for group := range w.groups() {
		steady := uint64(0)
		if lead := w.process(w.leaderOf(group)); lead != nil {
			leader := w.brokerOf(lead)
			voters, with := leader.core.Voters(group), 0
			for _, b := range w.brokers {
				if slices.Contains(voters, b.number) && w.inTouch(leader, b) {
					with++
				}
			}
			if with > len(voters)/2 && w.inTouch(leader, leader) {
				steady = leader.number
			}
		}
		w.watch.Reigns(group, steady)
		w.lookAtLags(group)
	}
}

// lookAtLags finds the brokers that get nothing of what they lack.
func (w *world) lookAtLags(group uint32) {
	lead := w.process(w.leaderOf(group))
	for _, b := range w.brokers {
		has, wants := uint64(0), uint64(0) // it cannot be told
		if lead != nil && w.inTouch(w.brokerOf(lead), w.brokerOf(lead)) && w.inTouch(w.brokerOf(lead), b) &&
			slices.Contains(w.brokerOf(lead).core.Voters(group), b.number) && group < groupsOf(b.core) {
			has, wants = b.core.View(group).Applied, w.brokerOf(lead).core.View(group).Applied
		}
		if found := w.watch.Follows(b.number, group, has, wants); !w.watch.over() {
			b.breached(w.watch.Now, found)
		}
	}
}

// inTouch reports that a broker works, and nothing is wrong with it or between it
// and a leader.
func (w *world) inTouch(leader, b *broker) bool {
	return b.ready && b.core.TakesPart() && !slices.ContainsFunc(w.active, func(f faults.Fault) bool {
		spec, _ := faults.Find(f.Kind)
		return spec.Class != faults.OfNetwork && f.Target == b.name || f.Hits(leader.name, b.name) || f.Hits(b.name, leader.name)
	})
}

// lookAtLead looks how long a broker has led that others have replaced, or should
// have. Time in which it could do nothing does not count.
func (b *broker) lookAtLead(now int64) {
	leads, outvoted := false, false
	for group := uint32(0); b.ready && !b.paused && b.slow == 0 && group < groupsOf(b.core); group++ {
		leads = leads || b.core.View(group).Leads
		outvoted = outvoted || b.watch.Outvoted(b.number, group)
	}
	if b.lasts(now, outvoted, &b.outvoted) > mostOutvoted {
		b.breached(now, &invariant.Breach{Name: invariant.StepsDown, Detail: b.name + " goes on as leader long after another broker was elected"})
	}
	if b.lasts(now, leads && b.isUnfit(), &b.unfit) > mostUnfit {
		b.breached(now, &invariant.Breach{Name: invariant.StepsDown, Detail: b.name + " goes on as leader, though it is not to lead, or its disk does not answer, and the others are well"})
	}
}

// lasts returns for how long something has been so, by the broker's own clock.
func (b *broker) lasts(now int64, is bool, since *int64) int64 {
	switch mono := b.clock.Mono(now); {
	case !is:
		*since = 0
	case *since == 0:
		*since = mono
	default:
		return mono - *since
	}
	return 0
}

// isUnfit reports that a broker is not to lead, or that its disk does not answer when it
// is asked for a sync, and that nothing else is wrong with the cluster.
func (b *broker) isUnfit() bool {
	hangs := b.stuck && slices.ContainsFunc(b.changes, func(e step.Effect) bool { return e.Kind == step.FxSync })
	return len(b.brokers) > 1 && (hangs || b.relieved) &&
		!slices.ContainsFunc(b.active, func(f faults.Fault) bool { return f.Kind != faults.DiskStuck || f.Target != b.name }) &&
		!slices.ContainsFunc(b.brokers, func(o *broker) bool { return !o.ready || !o.core.TakesPart() })
}
