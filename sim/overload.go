package sim

import (
	"bytes"
	"fmt"
	"slices"

	"pestle/broker/nsq"
	"pestle/broker/step"
	"pestle/scenarios"
	"pestle/sim/internal/overload"
	"pestle/sim/invariant"
)

const (
	// loadTick is the interval at which producers offer messages, and the brokers are observed.
	loadTick = 10 * millisecond
	// calmTime is the length of the periods before and after the load in which latency is measured.
	calmTime = 1500 * millisecond
	// calmPeriods is the most periods after the load. Compaction of a limited disk can begin late, and is still
	// work of the load, so its period is repeated. The last period counts in any case.
	calmPeriods = 3
	// returnAfter is the time from the start of the load to the return of the absent follower.
	returnAfter = second
	// handOverTakes is the longest time from the offer of a leadership to the election.
	handOverTakes = 2 * second
)

// overloadRun is the part of the epilogue that overloads the cluster. It passes what it sees to
// package overload, which has the rules.
type overloadRun struct {
	*epilogue
	*scenarios.Overload
	clients *loadClients
	body    []byte

	topics                   []*loadTopic
	compactions, compactedAt int64 // number of the rounds of compaction, and time of the last one

	backlog, dead *loadTopic             // nil unless the overload needs them
	moved         map[nsq.MessageID]bool // the dead letters that have arrived
	created       int                    // number of topics created so far

	places  []uint64  // the nodes in the order in which groups prefer them
	leaders []*broker // by group
	odd     *broker   // the broker that is slow or away; nil if there is none

	began       int64 // start of the load
	ended       int64 // end of the load
	offeredTime int64 // time in which the load was offered, without the pauses between bursts

	handOvers    int64 // number of leadership transfers so far
	handedOverAt int64 // time at which the latest was seen

	stability overload.Stability
	laggedAt  map[uint64][]int64 // the times at which each node was seen to lag
	usage     overload.Usage
}

// checkOverload overloads the cluster, and checks the rules of package overload.
func (e *epilogue) checkOverload() {
	if len(e.members) < 3 || e.halted() {
		return
	}
	r := &overloadRun{
		epilogue: e, Overload: e.plan.Simulation.Overload, leaders: make([]*broker, e.groups()),
		clients: &loadClients{process: e.add("load", "", 0)}, moved: map[nsq.MessageID]bool{}, laggedAt: map[uint64][]int64{},
	}
	r.body = bytes.Repeat([]byte("x"), int(max(r.Size, quietSize)))
	r.clients.node = r.clients
	r.clients.start(e.now())
	r.prepare()
	if e.halted() {
		return
	}
	r.trickle()
	r.pass(calmTime)
	r.offerLoad()
	r.checkThroughput()
	r.pass(overload.AnswerWithin, r.allAnswered)
	r.checkFairness()
	r.checkRecovery()
	r.record("%d elections, %d snapshots installed", r.stability.Elections, r.points[step.PointSnapshotInstalled])
}

// prepare creates the topics and the backlog, and then limits the capacities.
func (r *overloadRun) prepare() {
	r.createTopics()
	if r.halted() {
		return
	}
	r.awaitBalance()
	if r.halted() {
		return
	}
	r.odd = r.chooseOddNode()
	if r.Beside == scenarios.BesideSnapshot {
		r.stopMember(r.odd)
		r.settle()
		r.findLeaders()
	}
	if r.backlog != nil {
		r.fillBacklog()
		r.settle()
	}
	r.usage.Bottleneck = r.Bottleneck
	for _, b := range r.members {
		r.usage.Members = append(r.usage.Members, b.number)
	}
	r.setCapacities()
	r.handOvers = r.points[step.PointTimeoutNow]
	r.overloads = true
}

// trickle makes every topic that has a producer a quiet one.
func (r *overloadRun) trickle() {
	for _, t := range r.produced() {
		t.size, t.rate, t.credit = quietSize, quietRate, r.draws.Below(quietSize*second)
	}
}

func (r *overloadRun) produced() []*loadTopic { return r.topicsOf(quietTopic, modestTopic, loudTopic) }

func (r *overloadRun) topicsOf(kinds ...topicKind) []*loadTopic {
	return slices.DeleteFunc(slices.Clone(r.topics), func(t *loadTopic) bool { return !slices.Contains(kinds, t.kind) })
}

// pass runs the clients and observes the brokers for the given time. It ends early, and returns true,
// when one of the conditions holds.
func (r *overloadRun) pass(d int64, until ...func() bool) bool {
	for end := r.now() + d; r.now() < end && !r.halted(); {
		if slices.ContainsFunc(until, func(holds func() bool) bool { return holds() }) {
			return true
		}
		for _, t := range r.topics {
			r.consume(t)
			r.produce(t)
		}
		r.sleep(loadTick)
		r.observeBrokers()
	}
	return false
}

func (r *overloadRun) offerLoad() {
	r.announce("overload: %s", r.Overload)
	r.loaded, r.began = true, r.now()
	if r.dead != nil {
		r.backlog.consumers = make([]*loadConn, failingChannels)
	}
	for _, t := range r.topicsOf(modestTopic) {
		t.size, t.rate = r.Size, r.modestRate()
	}
	for elapsed := int64(0); elapsed < r.For && !r.halted(); elapsed += loadTick {
		if elapsed == returnAfter && r.Beside == scenarios.BesideSnapshot {
			r.odd.start(r.now())
		}
		rate := int64(0)
		if r.Burst == 0 || elapsed/r.Burst%2 == 0 {
			rate = r.loudRate()
			r.offeredTime += loadTick
		}
		for _, t := range r.topicsOf(loudTopic) {
			t.size, t.rate = r.Size, rate
		}
		r.pass(loadTick)
	}
	r.announce("the load ends")
	r.loaded, r.ended = false, r.now()
	r.trickle()
	if r.Beside == scenarios.BesideReset {
		r.stability.Reset(r.now())
		r.resetEnds = r.now() + overload.Soon
		for _, b := range r.members {
			r.peerStreams.Reset(r.now(), b.host)
		}
	}
}

// noteStored records that the cluster has stored bytes of a topic that came in at a broker.
func (r *overloadRun) noteStored(t *loadTopic, entry *broker, bytes int64) {
	if r.loaded {
		r.usage.Store(t.name, entry.number, r.leaders[t.group].number, bytes)
	}
}

// noteDeadLetter records that a dead letter has reached its consumer. It is stored in the group of its
// source, whichever group its topic began in.
func (r *overloadRun) noteDeadLetter(t *loadTopic) {
	if r.loaded {
		leader := r.leaders[r.backlog.group].number
		r.usage.Store(t.name, leader, leader, r.deadLetterSize())
	}
}

func (r *overloadRun) allAnswered() bool {
	return !slices.ContainsFunc(r.topics, func(t *loadTopic) bool { return t.awaits(r.ended) })
}

// observeBrokers checks the rule overload-stable.
func (r *overloadRun) observeBrokers() {
	if r.halted() {
		return
	}
	r.findLeaders()
	now := r.now()
	if n := r.points[step.PointTimeoutNow]; n > r.handOvers {
		r.handOvers, r.handedOverAt = n, now
	}
	if n := r.points[step.PointBodyMoved]; n > r.compactions {
		r.compactions, r.compactedAt = n, now
	}
	handsOver := now < r.handedOverAt+handOverTakes
	nodes := make([]overload.Node, len(r.members))
	for i, b := range r.members {
		n := &nodes[i]
		n.ID, n.Unready = b.number, "it is down"
		if !b.ready || groupsOf(b.core) < r.groups() {
			continue
		}
		n.Unready = b.core.Unready()
		for group := range r.groups() {
			v := b.core.View(group)
			n.Replicas = append(n.Replicas, overload.Replica{
				Term: v.Term, Applied: b.core.AppliedInStep(group), Leads: v.Leads, Stands: v.Vote == b.number, Partial: !v.Whole,
				Returns: handsOver && r.preferredLeader(group) == b.number,
			})
		}
	}
	found := r.stability.Observe(now, nodes)
	for _, b := range r.members {
		if r.stability.LaggedSince(b.number, now) {
			r.laggedAt[b.number] = append(r.laggedAt[b.number], now)
		}
	}
	if r.loaded || found != nil {
		r.applyRule(invariant.OverloadStable, 1, found)
	}
}

// applyRule counts evidence for a rule, and reports a violation unless it is nil.
func (r *overloadRun) applyRule(rule string, group uint32, found *invariant.Breach) {
	if r.halted() {
		return
	}
	r.overloadReport.evidence[rule]++
	if found != nil && !slices.Contains(r.watch.reported, rule) {
		r.record("%d ms after the load began, broke %s: %s", (r.now()-r.began)/millisecond, rule, found.Detail)
		r.reportViolation(r.now(), r.leaders[group].name, found)
	}
}

// record adds a line to the report of the overload, and to the debug log.
func (r *overloadRun) record(format string, args ...any) {
	r.announce(format, args...)
	r.overloadReport.lines = append(r.overloadReport.lines, fmt.Sprintf(format, args...))
}

func (r *overloadRun) deadLetters() int64 { return int64(len(r.backlog.publishes)) * failingChannels }

// deadLetterSize returns the size of a dead letter's body, and roughly of the headers that say why it died.
func (r *overloadRun) deadLetterSize() int64 {
	const headers = 200
	return r.Size + headers
}

// checkThroughput checks the rule overload-throughput.
func (r *overloadRun) checkThroughput() {
	for _, t := range r.topicsOf(loudTopic, deadTopic) {
		capacity := r.BytesPerSecond * r.offeredTime / second
		switch {
		case t.kind == deadTopic:
			t.offered, capacity = r.deadLetters()*r.deadLetterSize(), r.BytesPerSecond*r.For/second
			if len(r.Loud) > 0 && r.Burst > 0 { // the backlog is too small to fill the pauses
				capacity = r.BytesPerSecond * r.offeredTime / second
			}
		case r.Beside == scenarios.BesideSnapshot: // the snapshot's bytes are not counted, and it may take half
			capacity /= 2
		case r.Beside == scenarios.BesideSlowNode: // the other nodes are a majority, and can carry everything
			capacity = t.offered
		}
		r.record("%s in group %d: %d of %d KiB stored, %d%% of the bottleneck", t.name, t.group, r.usage.Stored(t.name)>>10, t.offered>>10,
			100*r.usage.Fullest(t.name)/(r.BytesPerSecond*r.For/second))
		if r.usage.HeldBack(t.name, t.offered) || r.usage.IsFull(t.name, capacity) || r.Beside == scenarios.BesideSlowNode {
			r.applyRule(invariant.OverloadThroughput, t.group, r.usage.Check(t.name, t.offered, capacity))
		}
	}
}

// checkFairness checks the rule overload-fair. It leaves out the publishes that waited at a lagging
// follower, and those that a reset or the first seconds of a slow node may have held up.
func (r *overloadRun) checkFairness() {
	within := overload.ServedWithin(r.flows()*max(r.Size, overload.LeastTurn), r.capacity())
	for _, t := range r.produced() {
		from, to := r.began, r.ended
		if r.Beside == scenarios.BesideSlowNode && int(t.group) == r.OtherQuiet {
			from += overload.HandOverWithin
		}
		if r.Beside == scenarios.BesideReset {
			to -= within
		}
		list := t.sentBetween(from, to)
		r.record("%s in group %d under load: %s", t.name, t.group, overload.Describe(list))
		if t.kind == loudTopic {
			continue
		}
		entry, all := t.producer.broker, len(list)
		if entry != r.leaders[t.group] {
			list = slices.DeleteFunc(list, func(p overload.Publish) bool { return r.laggedBetween(entry, p.Sent, p.Sent+within) })
			if len(list) < all {
				r.record("%d of them are not checked, because %s lagged", all-len(list), entry.name)
			}
		}
		if len(list) > 0 {
			r.applyRule(invariant.OverloadFair, t.group, overload.CheckServed(t.name, list, within))
		}
	}
}

func (r *overloadRun) laggedBetween(b *broker, from, to int64) bool {
	times := r.laggedAt[b.number]
	i, _ := slices.BinarySearch(times, from)
	return i < len(times) && times[i] <= to
}

// leftOver describes work that remains of the load, or returns "".
func (r *overloadRun) leftOver() string {
	if !r.allAnswered() {
		return "a publish has no response"
	}
	if r.dead != nil && int64(len(r.moved)) < r.deadLetters() {
		return fmt.Sprintf("only %d of %d dead letters have arrived", len(r.moved), r.deadLetters())
	}
	for _, b := range r.members {
		if r.stability.LaggedSince(b.number, r.now()) {
			return b.name + " still lags"
		}
	}
	if r.compactedSince(r.now() - second) {
		return "a journal is still being compacted"
	}
	return ""
}

// checkRecovery checks the rule overload-recovery. The load has fallen once nothing is left of it. That may
// take as long as the bottleneck needs to carry all of its stored messages again.
func (r *overloadRun) checkRecovery() {
	work := int64(0)
	for _, t := range r.produced() {
		work += r.usage.Stored(t.name)
	}
	if r.backlog != nil {
		work += int64(len(r.backlog.publishes)*len(r.backlog.channels)) * r.Size
	}
	if r.dead != nil { // the headers
		work += r.deadLetters() * (r.deadLetterSize() - r.Size)
	}
	patience := overload.Soon + work*100/overload.MostPercent*second/r.capacity()
	var from, to int64
	for range calmPeriods {
		if !r.awaitFall(patience) {
			return
		}
		from, to = r.passCalmPeriod()
		if !r.compactedSince(from) {
			break
		}
	}
	for _, t := range r.produced() {
		before, after := t.sentBetween(0, r.began), t.sentBetween(from, to)
		r.record("%s before: %s; after: %s", t.name, overload.Describe(before), overload.Describe(after))
		r.applyRule(invariant.OverloadRecovery, t.group, overload.CheckRecovered(t.name, before, after))
	}
}

// awaitFall reports whether the rest of the load has ended in time.
func (r *overloadRun) awaitFall(patience int64) bool {
	if !r.pass(patience, func() bool { return r.leftOver() == "" }) {
		r.applyRule(invariant.OverloadRecovery, 1, &invariant.Breach{Name: invariant.OverloadRecovery, Detail: fmt.Sprintf(
			"%d ms after the load ended, %s, although there was time to carry all of its messages again", (r.now()-r.ended)/millisecond, r.leftOver())})
		return false
	}
	r.record("the load fell %d ms after it ended", (r.now()-r.ended)/millisecond)
	return true
}

// passCalmPeriod returns the period whose publishes show whether the cluster has recovered. It waits for their responses.
func (r *overloadRun) passCalmPeriod() (from, to int64) {
	r.pass(overload.Soon)
	from = r.now()
	r.pass(calmTime)
	to = r.now()
	r.pass(overload.AnswerWithin, func() bool { return !slices.ContainsFunc(r.topics, func(t *loadTopic) bool { return t.awaits(to) }) })
	return from, to
}

// compactedSince reports whether compaction has used a limited disk at or after a time.
func (r *overloadRun) compactedSince(at int64) bool {
	return r.Bottleneck == scenarios.BottleneckDisk && r.compactedAt >= at
}

// overloadReport is the outcome of a run's overload.
type overloadReport struct {
	lines    []string
	evidence map[string]int64 // number of times each rule was applied
}

// overloadGuards returns how often each rule of an overload was applied, even if it never was. It
// returns nil if the plan has no overload.
func (w *world) overloadGuards() (list []Count) {
	if w.plan.Simulation.Overload == nil {
		return nil
	}
	for _, rule := range []string{invariant.OverloadStable, invariant.OverloadThroughput, invariant.OverloadFair, invariant.OverloadRecovery} {
		list = append(list, Count{rule, w.overloadReport.evidence[rule]})
	}
	return list
}
