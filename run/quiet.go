package run

import (
	"slices"

	"pestle/faults"
	"pestle/history"
)

// quiet tracks a run's fault-free windows: those in the plan and those that the workload
// requests while it runs. Overlapping windows appear in the history as one, and the same
// progress checks apply to both kinds.
type quiet struct {
	wanted         int64 // length in ns of the fault-free period that the workload is waiting for, or 0
	until          int64 // end of the fault-free period that was granted to the workload
	faultFreeSince int64 // when the last fault ended; unset (never) while a fault is active
	open           bool  // the history has the start of a fault-free window but not yet its end
	hushed         int   // number of planned fault-free windows in which the producers have been made idle

	planned              int   // 1-based index of the plan's fault-free window that is in progress, or 0
	acks, consumes       int64 // the run's ack and consume counts when the window opened
	more                 int64 // remaining time by which the window may be extended
	realTime             bool  // Config.RealTime
	lastAck, lastConsume progress
}

// progress is the time at which a count last grew.
type progress struct{ count, at int64 }

func (p *progress) observe(count, now int64) {
	if count != p.count {
		*p = progress{count, now}
	}
}

// wants reports whether the workload has requested a fault-free period that is pending or
// in force.
func (q *quiet) wants(now int64) bool { return q.wanted > 0 || now < q.until }

// keepQuiet opens and closes quiet windows. A window opens once no fault is active, without
// waiting for the target to recover.
func (m *Machine) keepQuiet() {
	q := &m.quiet
	q.lastAck.observe(m.acks, m.now)
	q.lastConsume.observe(m.consumes, m.now)
	switch {
	case len(m.actions) > 0 || m.stepping() || m.clientStarting() || m.service.State().Disturbs:
		q.faultFreeSince = never
	case q.faultFreeSince == never:
		q.faultFreeSince = m.now
	}
	// A fault-free window that the workload requested starts after a recovery pause
	// (faults.Settle), like those in the plan.
	granted := q.wanted > 0 && q.faultFreeSince != never && m.reached(q.faultFreeSince+faults.Settle)
	if granted {
		q.until, q.wanted = max(q.until, m.now+q.wanted), 0
	}
	inside := m.now < q.until && !m.reached(q.until) || m.episodes.recoversSlowly
	for i, w := range m.plan.Phases.Quiet {
		if m.scheduler == nil || !m.reached(m.chaosBegan+w.From) {
			continue
		}
		if m.phase == history.PhaseChaos && !q.open && m.now < m.chaosBegan+w.To && m.clientStarting() {
			m.chaosBegan = m.now - w.From // delay the rest of the plan, so that the window keeps its length
		}
		if q.planned == i+1 && m.reached(m.chaosBegan+w.To) {
			q.planned = 0
			m.prolong(w)
		}
		if !m.reached(m.chaosBegan + w.To) {
			inside, q.planned = true, i+1
			m.silenceProducers(i, m.chaosBegan+w.To)
		}
	}
	if open := inside && q.faultFreeSince != never && m.phase == history.PhaseChaos && m.operator.asked == nil && !m.mustResume(); open && !q.open {
		q.open, q.acks, q.consumes, q.more = true, m.acks, m.consumes, m.longestExtension()
		m.inWindow = m.service.State().Effects
		m.record(history.Event{Ev: history.Phase, What: history.PhaseQuiet})
	} else if !open && q.open {
		m.closeWindow()
		m.deadline = m.now // have Step called again at once, because faults may resume
	}
	// Answer the request only now, so that the fault-free window is in the history before
	// the workload relies on it.
	if granted {
		m.do(Effect{Kind: Grant, Until: q.until})
	}
}

// clientStarting reports whether a producer or consumer is waiting for the user's client
// program after a restart. The fault is not over until then, because the time that a runtime
// such as a JVM needs to start must not count against the target.
func (m *Machine) clientStarting() bool {
	return m.plan.HasClientProgram() && slices.ContainsFunc(m.processes, func(p *process) bool {
		return p.Role != faults.Broker && p.incarnations > 1 && p.running && !p.ready
	})
}

// prolong extends a planned fault-free window by one second if too few messages got through
// in it, or if they have stopped. On a busy machine a restart alone can outlast the window,
// and a window that ends before the checker's bound is no evidence. The rest of the plan is
// delayed equally.
func (m *Machine) prolong(w faults.Window) {
	q, floor, consuming := &m.quiet, m.plan.Phases.WarmUpAcks, !m.plan.Workload.ConsumeAfterChaos && !m.serviceState.demands.OwnInputs
	serves := m.acks-q.acks >= floor && (m.consumes-q.consumes >= floor || !consuming)
	if q.realTime && m.plan.Phases.Silence == 0 {
		recently := m.now - (w.To-w.From)/4
		serves = serves && q.lastAck.at >= recently && (q.lastConsume.at >= recently || !consuming)
	}
	if q.open && !(serves && m.serviceWorksInWindow()) && q.more >= second {
		q.more -= second
		m.chaosBegan = m.now + second - w.To
	}
}

// longestExtension returns by how much a fault-free window may be extended. The boot time
// shows how busy the machine is. With real processes, the extension covers all that the
// checker adds to the recovery bound for it: twice the boot time for a restart, and as much
// again, but at most one recovery bound, for the workload.
func (m *Machine) longestExtension() int64 {
	if !m.quiet.realTime {
		return m.boot
	}
	return 2*m.boot + min(2*m.boot, m.plan.Phases.Recovery) + second
}

// silenceProducers makes the producers idle for the last part of a planned fault-free
// window.
func (m *Machine) silenceProducers(window int, until int64) {
	if length := m.plan.Phases.Silence; length == 0 || m.quiet.hushed > window || !m.reached(until-length) {
		return
	}
	m.quiet.hushed = window + 1
	for _, p := range m.processes {
		if p.Role == faults.Producer && p.ready && !p.asked { // a producer that is being stopped may no longer read commands
			m.do(Effect{Kind: Hush, Process: p.Name, Until: until + silenceOverrun})
		}
	}
}

// closeWindow ends the open quiet (fault-free) window, if any.
func (m *Machine) closeWindow() {
	if m.quiet.open {
		m.quiet.open = false
		m.record(history.Event{Ev: history.Phase, What: history.PhaseQuietEnd})
	}
}

// serviceWorksInWindow reports whether the service, if there is one, has had an effect in the open quiet window.
func (m *Machine) serviceWorksInWindow() bool {
	return !m.serviceState.demands.HasService || m.service.State().Effects > m.inWindow
}
