package sim

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"pestle/broker/step"
	"pestle/faults"
	"pestle/history"
	"pestle/run/generator"
	"pestle/sim/invariant"
)

const (
	// statisticsEvery is the interval at which each broker's statistics are requested, so
	// that they are also checked while faults are active.
	statisticsEvery = second
	// statesEvery is how often the brokers' states are compared. Brokers that have applied
	// the same entries must agree. The interval is short enough to catch state lost in a
	// restart.
	statesEvery = 100 * millisecond
	// maxStaleLeadership is how long, by its own clock, a broker may keep leading after
	// another leader has been elected. It is twice the time within which a leader must hear
	// from a majority.
	maxStaleLeadership = 1600 * millisecond
	// maxUnfitLeadership is how long a broker may keep leading while it is draining or its
	// disk is stuck. It needs time to notice the problem and find a successor.
	maxUnfitLeadership = 2500 * millisecond
)

// watch holds the state of the invariant checks for one run.
type watch struct {
	*invariant.Watch
	remains   func(core any) string // searches a broker for leftovers; may be nil
	meters    []stepMeter           // indexed by network host
	teardown  teardown
	bursts    *bursts // nil if the plan has none
	disks     diskChecks
	costs     checkCosts
	violation *invariant.Breach
	reported  []string // names of the violated invariants
	earlyAck  bool     // a publish was acknowledged before it was stored; the run continues to see if it is lost
	disabled  bool     // checks are off, because there is only one broker and its disk may lose data

	disturbedAt int64 // last time at which a fault was seen to affect a member, or a group to have no leader
}

// over reports whether invariant checking has stopped.
func (w *watch) over() bool { return w.violation != nil || w.disabled }

// checkInvariants checks the broker's state after an event.
func (b *broker) checkInvariants(now int64) {
	w := b.watch
	if w.over() {
		return
	}
	w.Now = now
	b.unlisted = b.unlisted || b.core.OmittedListing()
	if b.checkWork(now); w.over() {
		return
	}
	if slices.Contains(b.fx.Points, step.PointTimeoutNow) {
		w.HandsOver(b.number)
	}
	if slices.Contains(b.fx.Points, step.PointMembersChanged) {
		w.ChangesMembers()
	}
	if slices.Contains(b.fx.Points, step.PointBodiesFetched) {
		w.GetsOn(b.number)
	}
	if b.wiped && b.core.TakesPart() {
		b.reportViolation(now, &invariant.Breach{Name: invariant.UsedOnce, Detail: b.name + " rejoined the cluster under its old node ID after its disk was wiped"})
		return
	}
	if what := b.core.Anomaly(); what != "" {
		b.reportViolation(now, &invariant.Breach{Name: invariant.ValidEntries, Detail: b.name + " met an entry that no correct broker proposes: " + what})
		return
	}
	if work := b.core.Idle(); work != "" {
		b.reportViolation(now, &invariant.Breach{Name: invariant.NoIdling, Detail: b.name + " is idle although it has " + work})
		return
	}
	b.reportMembers()
	if slices.Contains(b.fx.Points, step.PointMembersChanged) {
		for group := range groupsOf(b.core) {
			if b.reportViolation(now, w.Votes(group, b.core.View(group).Applied, b.core.Voters(group))) {
				return
			}
		}
	}
	if slices.Contains(b.fx.Points, step.PointBodyMoved) || slices.Contains(b.fx.Points, step.PointSnapshotInstalled) {
		b.checkBodies(now)
	}
	for group := range groupsOf(b.core) {
		before := w.Applied(group)
		if b.reportViolation(now, w.Show(b.number, group, viewOf(b.core, group))) {
			return
		}
		if group > 0 && b.reportViolation(now, b.checkLogTime(group)) {
			return
		}
		if group > 0 && b.reportViolation(now, b.checkSavedLogTime(now, group)) {
			return
		}
		if w.Applied(group) > before && b.reportViolation(now, b.world.sampleDurableMajority()) {
			return
		}
	}
	if slices.Contains(b.fx.Points, step.PointVoteGranted) || slices.Contains(b.fx.Points, step.PointSnapshotInstalled) {
		b.sampleRestartable(now)
	}
}

// reportMembers records which nodes are removed according to the broker's metadata. A node
// and the one that replaces it count as one member.
func (b *broker) reportMembers() {
	size := 0
	for _, m := range b.core.Meta.Members {
		if !m.Retired && m.Replaces == 0 {
			size++
		}
	}
	for _, m := range b.core.Meta.Members {
		if m.Retired {
			b.watch.Removed(m.ID, size)
		}
	}
}

// reportViolation writes an invariant violation to the history, unless it is nil, and
// reports whether there is one. A violation ends the run, except for a premature acknowledgement.
// That run continues to see whether the message is really lost. A run that continues
// reports each invariant once.
func (b *broker) reportViolation(now int64, found *invariant.Breach) bool {
	return b.world.reportViolation(now, b.name, found)
}

func (w *world) reportViolation(now int64, target string, found *invariant.Breach) bool {
	if found == nil {
		return false
	}
	if slices.Contains(w.watch.reported, found.Name) {
		return true
	}
	w.watch.reported = append(w.watch.reported, found.Name)
	if found.Name == invariant.Acknowledged {
		w.watch.earlyAck = true
	} else {
		w.watch.violation = found
	}
	text := found.Name + ": " + found.Detail
	w.traceMoment(now, target, history.Moment{Code: history.MomentInvariantBroken, What: "violates the invariant " + text}, found.Name, 0)
	w.note(history.Event{Ev: history.Note, What: history.NoteInvariant, Target: target, Text: text})
	return true
}

// checkLogTime compares the broker's replicated clock, which schedules deferred messages,
// with the timestamp of its last applied entry.
func (b *broker) checkLogTime(group uint32) *invariant.Breach {
	clock, stamp := b.core.LogTime(group)
	if slices.Contains(b.fx.Points, step.PointSnapshotInstalled) { // a heartbeat may have advanced the clock right after the snapshot
		clock = min(clock, stamp)
	}
	return b.watch.Time(b.number, group, clock, stamp)
}

// checkSavedLogTime compares the time from which the broker would continue a group's clock with the
// clock of its leader.
func (b *broker) checkSavedLogTime(now int64, group uint32) *invariant.Breach {
	tracker := b.world.promises.tracker
	if tracker == nil {
		return nil
	}
	saved, term := b.core.SavedLogTime(group)
	return b.watch.Saves(b.number, group, term, saved-now, tracker.Skew)
}

// checkUnneededMessages checks that every message that the broker stores is still needed by
// some channel.
func (b *broker) checkUnneededMessages(now int64) {
	for group := uint32(1); group < groupsOf(b.core); group++ {
		if topic, offset, found := b.core.Surplus(group); found {
			b.reportViolation(now, &invariant.Breach{Name: invariant.LetGo, Detail: fmt.Sprintf(
				"%s stores message %d of topic %s, which no channel needs", b.name, offset, topic)})
			return
		}
	}
}

// checkDeletedTopics checks that no broker still holds data of a deleted topic after it has
// had time to discard it.
func (w *world) checkDeletedTopics(now int64) {
	for _, b := range w.brokers {
		if !w.watch.over() && b.ready && b.core.TakesPart() {
			if topic := b.core.Stray(); topic != "" && !isBurstTopic(topic) && !w.side.mayDelete(topic) && !w.tenants.mayDelete(topic) {
				b.reportViolation(now, &invariant.Breach{Name: invariant.LetGo, Detail: b.name + " still holds data of the deleted topic " + topic})
			}
		}
	}
}

// checkLostMessages checks that the broker has not given up on a damaged message that a
// peer could supply. A peer qualifies if it is at least as up to date and its disk has lost
// nothing.
func (b *broker) checkLostMessages(now int64) {
	for group := uint32(1); group < groupsOf(b.core); group++ {
		applied := b.core.View(group).Applied
		whole := slices.IndexFunc(b.brokers, func(o *broker) bool {
			return o != b && o.ready && o.core.TakesPart() && o.diskReliable() && group < groupsOf(o.core) && o.core.View(group).Applied >= applied
		})
		for x := range b.core.Bodies(group, b.peek) {
			if x.Lost && x.Where.File != 0 && whole >= 0 {
				b.reportViolation(now, &invariant.Breach{Name: invariant.Repair, Detail: fmt.Sprintf(
					"%s marked a damaged message as lost (%d bytes at offset %d of journal file %d) although %s has an intact copy", b.name, x.Size, x.Where.Offset, x.Where.File, b.brokers[whole].name)})
				return
			}
		}
	}
}

// checkStatistics checks the statistics that the broker returned.
func (b *broker) checkStatistics(now int64, s *step.Stats) {
	if b.watch.over() {
		return
	}
	if s.Quarantine != "" && b.diskReliable() && !b.leaving {
		b.reportViolation(now, &invariant.Breach{Name: invariant.Quarantine, Detail: b.name + " quarantined itself although its disk has lost no data: " + strings.TrimSpace(s.Quarantine)})
		return
	}
	for _, t := range s.Topics { // only the topics of the workload, the tenants and the bursts have consumers
		if isBurstTopic(t.Name) {
			continue
		}
		if t.Name != b.plan.Workload.Topic && !generator.Owns(t.Name) && !generator.IsTenant(t.Name) && !isProbeTopic(t.Name) && t.Depth != t.MessageCount {
			b.reportViolation(now, &invariant.Breach{Name: invariant.Statistics, Detail: fmt.Sprintf(
				"%s reports depth %d for topic %s, but the topic has no channel and its message count is %d", b.name, t.Depth, t.Name, t.MessageCount)})
			return
		}
	}
	b.reportViolation(now, invariant.OfStatistics(s, b.maxReady))
}

// peerProgressDelay is how long a leader may take to learn the log position of a broker
// that has just started, in ns. Seed 9400308 of the scenario "everything" needs this
// allowance.
const peerProgressDelay = 1_000_000_000

// checkGracefulStop checks a broker that has shut down gracefully. It must have transferred
// its leadership and persisted every FIN received before the shutdown request. The check is
// skipped if a fault or an unavailable peer could have prevented that.
func (b *broker) checkGracefulStop(now int64) {
	if b.watch.over() || slices.ContainsFunc(b.world.active, func(f faults.Fault) bool { return f.Kind != faults.Stop }) ||
		slices.ContainsFunc(b.brokers, func(o *broker) bool {
			return o != b && o.inCluster() && (!o.ready || o.stopping || now < o.readySince+peerProgressDelay)
		}) {
		return
	}
	for group := uint32(0); group < groupsOf(b.core); group++ {
		if b.core.View(group).Leads && b.hasSuccessor(group) {
			b.reportViolation(now, &invariant.Breach{Name: invariant.OrderlyStop, Detail: fmt.Sprintf(
				"%s shut down gracefully without transferring leadership of group %d, although its peers are healthy", b.name, group)})
			return
		}
	}
	if !slices.Equal(b.ledGroups(), b.ledAtStop) {
		return // the counts add up all partitions that the broker leads
	}
	_, written := b.core.Finished()
	for _, channel := range slices.Sorted(maps.Keys(written)) {
		if written[channel] < b.finished[channel] {
			b.reportViolation(now, &invariant.Breach{Name: invariant.OrderlyStop, Detail: fmt.Sprintf(
				"%s shut down gracefully without persisting all FINs of channel %d: %d are persisted, but %d were received before the shutdown", b.name, channel, written[channel], b.finished[channel])})
			return
		}
	}
}

// ledGroups returns the data groups that the broker leads.
func (b *broker) ledGroups() (list []uint32) {
	for group := uint32(1); group < groupsOf(b.core); group++ {
		if b.core.View(group).Leads {
			list = append(list, group)
		}
	}
	return list
}

// hasSuccessor reports whether another voter of a group may lead it. A drained broker may
// not, and neither may one that has lost its data or needs a snapshot.
func (b *broker) hasSuccessor(group uint32) bool {
	return slices.ContainsFunc(b.brokers, func(o *broker) bool {
		m := b.core.Meta.Member(o.number)
		return o != b && o.ready && o.core.TakesPart() && !b.core.NeedsSnapshot(group, o.number) &&
			m != nil && !m.Draining && !m.Retired && slices.Contains(b.core.Voters(group), o.number)
	})
}

// checkClients checks that every client listed in s has an open connection. It must be
// called at the instant the statistics are produced.
func (b *broker) checkClients(now int64, s *step.Stats) {
	if s == nil || b.watch == nil || b.watch.violation != nil {
		return
	}
	clients := slices.Clone(s.Producers)
	for _, t := range s.Topics {
		for _, c := range t.Channels {
			clients = append(clients, c.Clients...)
		}
	}
	there := map[string]bool{}
	//det:orderfree the addresses go into a set
	for _, l := range b.conns {
		there[l.remote] = true
	}
	for _, c := range clients {
		if !there[c.RemoteAddress] && c.ClientID != generator.HTTPClient {
			b.reportViolation(now, &invariant.Breach{Name: invariant.Statistics, Detail: b.name + " lists the client " + c.ClientID + " on a closed connection: " + c.RemoteAddress})
			return
		}
	}
}

// maxReady returns the highest RDY count that a client sends.
func (w *world) maxReady(client string) int64 {
	for _, c := range w.plan.Workload.Consumers {
		if c.Name == client {
			return int64(c.InFlight)
		}
	}
	if client == burstClient {
		return burstReady
	}
	if generator.Pulls(client) {
		return w.brokers[0].limits.MaxReady
	}
	if generator.Owns(client) {
		return generator.MostReady
	}
	return generator.TenantReady
}

// requestStatistics runs the periodic checks on every ready broker, requests its
// statistics, and schedules the next round.
func (w *world) requestStatistics(now int64) {
	for _, b := range w.brokers {
		if b.ready {
			if !w.watch.over() {
				b.checkUnneededMessages(now)
			}
			b.recount(now)
			b.recountOutput(now)
			w.watch.bursts.deleteOldTopics(now, b)
			if !w.watch.over() {
				b.checkLostMessages(now)
			}
			if !w.watch.over() {
				b.checkBodies(now)
			}
			w.sendRequest(now, b.process, step.Request{Kind: step.ReqStats})
		}
	}
	w.scheduleHostEvent(now+statisticsEvery, evStatistics, 0, 0)
}

// compareStates checks that brokers that have applied the same entries have the same state,
// that no broker leads when it should not, and that none waits for too long.
func (w *world) compareStates(now int64) {
	w.updateStableLeaders(now)
	w.noteDisturbances(now)
	for _, b := range w.brokers {
		b.checkStepDown(now)
		b.checkWaits(now)
		b.checkPace(now)
	}
	w.sample(ofStates, func() { w.checkSameStates(now) })
	w.tearDown(now)
	w.scheduleHostEvent(now+statesEvery, evStates, 0, 0)
}

func (w *world) checkSameStates(now int64) {
	for _, b := range w.brokers {
		if !b.ready || !b.core.TakesPart() || !b.diskReliable() {
			continue
		}
		for group := range groupsOf(b.core) {
			if v := b.core.View(group); v.Whole && !w.watch.over() {
				b.reportViolation(now, w.watch.Holds(b.number, group, v.Applied, b.core.State(group, b.peek)))
			}
		}
	}
}

// updateStableLeaders passes each group's healthy leader, if any, to the invariant checker.
// A leader is healthy if no fault affects it, a majority with it, or the links between
// them.
func (w *world) updateStableLeaders(now int64) {
	w.watch.Now = now
	for group := range w.groups() {
		steady := uint64(0)
		if lead := w.process(w.leaderOf(group)); lead != nil {
			leader := w.brokerOf(lead)
			voters, with := leader.core.Voters(group), 0
			for _, b := range w.brokers {
				if slices.Contains(voters, b.number) && w.healthyWith(leader, b) {
					with++
				}
			}
			isOverloaded := w.epilogue != nil && w.epilogue.overloads
			if with > len(voters)/2 && w.healthyWith(leader, leader) && !isOverloaded {
				steady = leader.number
			}
		}
		w.watch.Reigns(group, steady)
		w.checkCatchUp(group)
	}
}

// checkCatchUp checks that lagging followers with a healthy link to their leader make
// progress.
func (w *world) checkCatchUp(group uint32) {
	lead := w.process(w.leaderOf(group))
	for _, b := range w.brokers {
		has, wants := uint64(0), uint64(0) // zero means unknown
		if lead != nil && w.mustFollow(w.brokerOf(lead), b, group) {
			has, wants = b.core.View(group).Applied, w.brokerOf(lead).core.View(group).Applied
		}
		if b.isFlooded() {
			w.watch.GetsOn(b.number) // one sync may take seconds, and overload-recovery bounds the whole
		}
		if found := w.watch.Follows(b.number, group, has, wants); !w.watch.over() {
			b.reportViolation(w.watch.Now, found)
		}
	}
}

// mustFollow reports whether nothing keeps b from following the leader of a group. A follower with a full
// disk declines publishes, but must follow the metadata for as long as its journal file has room.
func (w *world) mustFollow(leader, b *broker, group uint32) bool {
	if !w.healthyWith(leader, leader) || !b.ready || group >= groupsOf(b.core) || !slices.Contains(leader.core.Voters(group), b.number) {
		return false
	}
	if group == 0 && !b.core.LacksRoom(group) {
		return w.healthyExcept(faults.DiskFull, leader, b)
	}
	return w.healthyWith(leader, b)
}

// healthyWith reports whether b is serving and no active fault affects b or its links to
// and from leader.
func (w *world) healthyWith(leader, b *broker) bool { return w.healthyExcept("", leader, b) }

// healthyExcept is like healthyWith, but ignores one kind of fault.
func (w *world) healthyExcept(ignored faults.Kind, leader, b *broker) bool {
	if ignored != faults.DiskFull && b.disk.IsLimited() {
		return false
	}
	return b.ready && b.core.TakesPart() && !slices.ContainsFunc(w.active, func(f faults.Fault) bool {
		spec, _ := faults.Find(f.Kind)
		affects := spec.Class != faults.OfNetwork && f.Target == b.name || f.Hits(leader.name, b.name) || f.Hits(b.name, leader.name)
		return affects && f.Kind != ignored
	})
}

// checkStepDown checks that the broker does not keep leading for too long after it was
// superseded or should have stepped down. Time during which it was paused or slowed does
// not count.
func (b *broker) checkStepDown(now int64) {
	leads, outvoted := false, false
	for group := uint32(0); b.ready && !b.paused && b.slow == 0 && group < groupsOf(b.core); group++ {
		leads = leads || b.core.View(group).Leads
		outvoted = outvoted || b.watch.Outvoted(b.number, group)
	}
	if b.durationOf(now, outvoted, &b.staleLeaderSince) > maxStaleLeadership {
		b.reportViolation(now, &invariant.Breach{Name: invariant.StepsDown, Detail: b.name + " still acts as leader long after another broker was elected"})
	}
	if b.durationOf(now, leads && b.isUnfit(), &b.unfitSince) > maxUnfitLeadership {
		b.reportViolation(now, &invariant.Breach{Name: invariant.StepsDown, Detail: b.name + " is draining or has a stuck disk, but did not hand leadership to a healthy peer"})
	}
}

// durationOf returns for how long a condition has held, by the broker's own clock. The
// caller passes the condition's current value, and a variable that keeps its start time.
func (b *broker) durationOf(now int64, is bool, since *int64) int64 {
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

// isUnfit reports whether the broker should give up leadership: it is draining or has a
// sync stuck on its disk, and the rest of the cluster is healthy.
func (b *broker) isUnfit() bool {
	hangs := b.dir.SyncHangs()
	return (hangs || b.draining) && !b.drainsUnderFaults && b.ready && b.hasSuccessor(0) &&
		!slices.ContainsFunc(b.active, func(f faults.Fault) bool { return f.Kind != faults.DiskStuck || f.Target != b.name }) &&
		!slices.ContainsFunc(b.brokers, func(o *broker) bool { return o.inCluster() && (!o.ready || !o.core.TakesPart()) })
}
