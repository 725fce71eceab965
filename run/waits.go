package run

import (
	"cmp"
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/scenarios"
)

// This file stops the plan's clock at the points where the plan must not go on until the
// run has caught up with it: between the faults of a group, before a quiet window that
// follows a long partition, before the last chance to inject a kind of fault, before a fault
// that would find no broker serving, and at each step of an episode.

const (
	// pendingWithin is how long the plan waits for a fault of a group that cannot start, for
	// example because no broker is the leader. It exceeds the longest delay of a trigger.
	pendingWithin = 90 * second
	// leaderWithin is how long a fault's last chance is kept open after the cluster has
	// settled, so that a status poll can find its target.
	leaderWithin = 15 * second
	// longOutage is the length of a network outage from which TCP's backoff is a large part
	// of any recovery time.
	longOutage = 30 * second
	// Linux retransmits after minRTO, and doubles the interval up to maxRTO.
	minRTO, maxRTO = 200 * millisecond, 120 * second
)

// waitPoint is a time in the plan at which its clock may stop.
type waitPoint struct {
	at   int64
	idle bool // also wait until all faults have ended and all brokers are ready
	ref  int  // if not 0, the point is the last chance of this fault, and waits for nothing else

	ofEpisode   bool // the point is a step or the end of an episode, which advanceEpisode passes
	needsBroker bool // the point waits until a broker serves, and for nothing else
}

// waits tracks the points at which the plan's clock stops until the cluster has settled.
type waits struct {
	points       []waitPoint // the points that have not been passed, in order
	busyAt       int64       // when a fault was last active during the current stop, on the clock of Machine.activeTime
	stopped      bool        // the clock is stopped at the first point
	backoffUntil int64       // time by which TCP has retransmitted on every link that was cut
	slowStarts   bool        // Config.SlowStarts
}

// planWaits lists the plan's wait points.
func (m *Machine) planWaits() {
	firstGroup, outage := never, false
	points := m.planEpisodes()
	if len(points) > 0 {
		firstGroup = points[0].at
	}
	for _, f := range m.planned {
		outage = outage || m.causesBackoff(f)
		if f.Episode != 0 {
			continue
		}
		if f.Group != "" && f.Anchor.After == nil {
			points, firstGroup = append(points, waitPoint{at: f.Anchor.At, idle: true}), min(firstGroup, f.Anchor.At)
		}
		if m.waits.slowStarts && f.Group == "" && f.Anchor.After == nil && needsServingBroker(f) {
			points = append(points, waitPoint{at: f.Anchor.At, needsBroker: true})
		}
		// A plan cannot know how long a real broker takes to stop and to start.
		if at, ok := m.scheduler.LastChance(f.Ref); ok && m.quiet.realTime && !f.Maybe {
			points = append(points, waitPoint{at: at, ref: f.Ref})
		}
	}
	for _, w := range append(slices.Clone(m.plan.Phases.Quiet), faults.Window{From: m.plan.Phases.Chaos}) {
		if idle := w.From > firstGroup; idle || outage {
			points = append(points, waitPoint{at: w.From, idle: idle})
		}
	}
	slices.SortStableFunc(points, func(a, b waitPoint) int { return cmp.Compare(a.at, b.at) })
	m.waits.points = points
}

// causesBackoff reports whether the run must allow for TCP's backoff after f. Pestle's own
// broker gets no such allowance, because it promises to replace stalled connections.
func (m *Machine) causesBackoff(f faults.Fault) bool {
	return f.Kind.Spec().HoldsPackets && f.For >= longOutage && !scenarios.Own(m.plan.Target)
}

// backoffAfter returns the longest time until TCP retransmits after an outage of the given
// length.
func backoffAfter(outage int64) int64 {
	interval := minRTO
	for sent := interval; sent <= outage && interval < maxRTO; sent += interval {
		interval = min(2*interval, maxRTO)
	}
	return interval
}

// allowForBackoff records that the fault a has ended.
func (m *Machine) allowForBackoff(a *action) {
	if m.causesBackoff(a.fault) {
		m.waits.backoffUntil = max(m.waits.backoffUntil, m.now+backoffAfter(m.now-a.began))
	}
}

// holdPlan stops the plan's clock at a wait point for as long as necessary.
func (m *Machine) holdPlan() {
	w := &m.waits
	for m.phase == history.PhaseChaos && len(w.points) > 0 && m.reached(m.chaosBegan+w.points[0].at) {
		if point := w.points[0]; m.mustWait(point) {
			m.planTime(m.now)
			resume := m.now + holdBack
			m.scheduler.Elapse(resume - point.at - m.chaosBegan)
			m.chaosBegan, w.stopped = resume-point.at, true
			m.reached(resume)
			return
		}
		w.points, w.stopped = w.points[1:], false
	}
}

// mustWait reports whether the plan may not pass a wait point yet.
func (m *Machine) mustWait(point waitPoint) bool {
	if point.ofEpisode {
		return true
	}
	if point.ref != 0 {
		return m.keepsLastChance(point.ref)
	}
	if point.needsBroker {
		return m.awaitsBroker()
	}
	w := &m.waits
	busy := m.now < w.backoffUntil || slices.ContainsFunc(m.actions, func(a *action) bool { return m.causesBackoff(a.fault) })
	if point.idle {
		busy = busy || len(m.actions) > 0 || m.operation != nil || m.admin.auditing || !m.settled(faults.Broker)
	}
	if busy || !w.stopped {
		w.busyAt = m.activeTime()
	}
	if m.activeTime() >= w.busyAt+m.targetWithin() {
		m.scheduler.DropPending(point.at)
	}
	return busy || m.scheduler.Pending(point.at)
}

// needsServingBroker reports whether a fault tests nothing while all brokers are down.
func needsServingBroker(f faults.Fault) bool {
	spec, _ := faults.Find(f.Kind) // a plan contains only known fault kinds
	role, _ := faults.TargetRole(f.Target)
	return role == faults.Broker || spec.Class == faults.OfNetwork
}

// awaitsBroker reports whether the plan waits for a broker to return, or for the clients to
// connect to it. A broker that never returns is left out after a while, which ends the wait.
func (m *Machine) awaitsBroker() bool {
	serves := func(p *process) bool { return p.member && p.ready && m.terminatingFault(p) == nil }
	mayReturn := func(p *process) bool { return p.member && !p.retired }
	if !slices.ContainsFunc(m.processes, serves) && slices.ContainsFunc(m.processes, mayReturn) {
		m.waits.busyAt = m.activeTime()
		return true
	}
	return m.waits.stopped && m.activeTime() < m.waits.busyAt+faults.Settle
}

// keepsLastChance reports whether the plan waits for a fault that it would otherwise drop,
// which would make the run inconclusive. It then also waits for the end of that fault, or a slow
// stop could use up the quiet window that follows.
func (m *Machine) keepsLastChance(ref int) bool {
	if m.waits.stopped && slices.ContainsFunc(m.actions, func(a *action) bool { return a.fault.Ref == ref }) {
		return true
	}
	forbidden := m.quiet.wants(m.now) || m.operator.asked != nil || m.stepping()
	if !m.waits.stopped || forbidden || len(m.actions) > 0 || !m.settled(faults.Broker) {
		m.waits.busyAt = m.activeTime()
	}
	return m.scheduler.Needed(ref, m.planTime(m.now)) && m.activeTime() < m.waits.busyAt+leaderWithin
}

// limit returns the latest time that the plan's clock can show before it passes the next
// wait point.
func (w *waits) limit() int64 {
	if len(w.points) == 0 {
		return never
	}
	return w.points[0].at - 1
}

// before reports whether the plan waits for all faults and operations to end before the
// given quiet window. An operation then need not pause for that window.
func (w *waits) before(window faults.Window) bool {
	return slices.ContainsFunc(w.points, func(p waitPoint) bool { return p.idle && p.at <= window.From })
}

// obstructed reports whether p is being stopped while a fault that overlaps the stop may
// keep it from shutting down. Other stops that are still in progress do not count, or they
// would wait for each other forever.
func (m *Machine) obstructed(p *process) bool {
	stop := m.terminatingFault(p)
	return stop != nil && slices.ContainsFunc(m.actions, func(a *action) bool {
		return a != stop && (a.fault.Overlap || stop.fault.Overlap) && (!a.spec.Ends || a.exitedAt != never)
	})
}
