package run

import (
	"slices"
	"strconv"

	"pestle/faults"
	"pestle/history"
	"pestle/scenarios"
	"pestle/systems/target"
)

// process is the machine's view of one broker, producer or consumer.
type process struct {
	scenarios.Process
	incarnations int   // number of times that the process was started
	running      bool  // the process has not exited since its latest start
	ready        bool  // the process has become ready since its latest start
	asked        bool  // the process is being stopped or killed on purpose
	by           End   // how the process is expected to exit, if it is being stopped or killed on purpose
	since        int64 // when the current start or stop timeout began, not counting machine stalls; faults reset it
	startedAt    int64 // when the latest start began, not counting machine stalls
	restartAt    int64 // when the supervisor restarts the process, or never
	failures     int   // consecutive starts that ended in an exit before the process was ready
	delay        delay // since the host reported that the latest start took too long
	hindered     bool  // the latest start came while another fault was active on the process

	// The remaining fields describe brokers.
	stopMayBeLost  bool   // a fault has stopped the broker's container before it was ready
	metFailingDisk bool   // disk operations may have failed during the latest start
	member         bool   // in the cluster; false for a new broker that has not joined and for a replaced or wiped one
	givenUp        bool   // the run no longer waits for the broker to come back
	deserted       bool   // the broker has quarantined itself, although its disk lost no data
	caughtUp       bool   // the broker was wiped, and an audit has since found its replicas up to date
	rebooting      bool   // restartCluster has killed the broker, and it has not been started again
	diskDamaged    bool   // the disk may have lost acknowledged data, so the broker may exclude itself from the cluster
	retired        bool   // the process will not be started again
	lagPolls       int    // consecutive status polls in which the broker lagged behind the others
	replaces       string // name of the broker that this new broker is replacing; "" once it has joined
	voter          bool   // counts towards the cluster's majority, even if it has lost its data
	joining        bool   // the broker is being added to the cluster
	leaving        bool   // the cluster has been asked to remove the broker
	program        string // binary or version that the broker runs at its next start; see Effect.Program
	runs           string // binary or version that the broker is running now

	mayExitUntil int64 // until when a command fault that has ended may still make the broker exit
	staleUntil   int64 // until when a start may fail because of a kill; see staleSession
}

// isUsers reports whether the process is a program of the user's, whose exit is no failure of the run.
func (p *process) isUsers() bool { return p.IsInstance() || p.Role == faults.Service }

func newProcesses(plan scenarios.Plan) []*process {
	var list []*process
	for _, p := range scenarios.Cast(plan) {
		initial := p.Role == faults.Broker && !p.Spare
		list = append(list, &process{
			Process: p, restartAt: never,
			member: initial, voter: initial, program: firstRelease(plan.Target), diskDamaged: plan.Target.Disk == target.DiskLying,
		})
	}
	return list
}

func (m *Machine) process(name string) *process {
	for _, p := range m.processes {
		if p.Name == name {
			return p
		}
	}
	return nil
}

// start starts or restarts p.
func (m *Machine) start(p *process) {
	p.incarnations++
	p.startedAt = m.activeTime()
	p.running, p.ready, p.asked, p.restartAt, p.since = true, false, false, never, m.activeTime()
	if p.incarnations > 1 && p.Role == faults.Broker && !p.rebooting { // a cluster that never formed has nothing to recover
		m.note(history.NoteRestarted, p, "")
	}
	p.runs, p.delay, p.rebooting = p.program, delay{}, false
	p.stopMayBeLost = false
	p.hindered = slices.ContainsFunc(m.actions, func(a *action) bool { return a.on == p && !a.spec.Ends })
	p.metFailingDisk = m.diskFails(p)
	traced := m.watchStart(p)
	m.do(Effect{Kind: Start, Process: p.Name, Program: p.program, Traced: traced})
}

// externalBrokers reports whether the target is an existing cluster or a Compose project,
// whose brokers the machine leaves running.
func (m *Machine) externalBrokers() bool { return len(m.plan.Target.Running) > 0 }

// startAll starts every process of a role.
func (m *Machine) startAll(role faults.Role) {
	for _, p := range m.processes {
		if p.Role == role && !p.Spare {
			m.start(p)
		}
	}
}

// settled reports whether all started processes of a role are ready, ignoring those that
// will not be started again.
func (m *Machine) settled(role faults.Role) bool {
	for _, p := range m.processes {
		if p.Role == role && p.incarnations > 0 && !p.retired && (!p.ready || p.replaces != "") {
			return false
		}
	}
	return true
}

// end asks the host to stop p gracefully or to kill it.
func (m *Machine) end(p *process, by End) {
	p.expect(by, m.activeTime())
	kind := Stop
	if by == Killed {
		kind = Kill
	}
	m.do(Effect{Kind: kind, Process: p.Name})
}

// expect records that p is about to exit on purpose, and how.
func (p *process) expect(by End, now int64) {
	p.asked, p.by, p.since, p.restartAt = true, by, now, never
}

// endAll gracefully stops all brokers, or all clients if brokers is false.
func (m *Machine) endAll(brokers bool) {
	for _, p := range m.processes {
		if (p.Role == faults.Broker) == brokers && !p.Store {
			p.retired = true
			if p.restartAt = never; p.running {
				m.end(p, InOrder)
			}
		}
	}
}

// ended reports whether all brokers have exited, or all clients if brokers is false.
func (m *Machine) ended(brokers bool) bool {
	for _, p := range m.processes {
		if (p.Role == faults.Broker) == brokers && !p.Store && p.running {
			return false
		}
	}
	return true
}

// ready records that p is ready. If the second argument is not empty, the broker responds
// but has excluded itself from the cluster for that reason.
func (m *Machine) ready(p *process, apart string) {
	if !p.running || p.ready {
		return
	}
	p.ready, p.failures = true, 0
	p.staleUntil = 0
	switch {
	case p.Role != faults.Broker: // a client records its readiness in its own history
	case apart != "":
		m.quarantined(p, apart)
	default:
		m.note(history.NoteReady, p, "")
	}
	if p.replaces != "" {
		p.since = m.activeTime()
		m.do(Effect{Kind: Replace, Process: p.Name, Peer: p.replaces})
	}
}

// quarantined records that a broker has excluded itself from the cluster. That is correct
// if its disk may have lost data. Otherwise the broker lost state through its own fault,
// which violates an invariant.
func (m *Machine) quarantined(p *process, why string) {
	if p.member && !p.diskDamaged && !p.leaving {
		p.deserted = true
		m.note(history.NoteInvariant, p, "quarantine: "+p.Name+" quarantined itself (stopped taking part in its cluster) although its disk lost no data: "+why)
	}
	p.member = false
}

// exited handles the exit of p. An exit that was not requested, or that differs from the
// requested kind, is recorded as a failure of the process.
func (m *Machine) exited(p *process, how End, words string) {
	asAsked := p.asked && p.by == how
	switch {
	case p.ready || asAsked:
	case p.metFailingDisk || m.diskFails(p):
		p.failures = 0
	case !p.hindered:
		p.failures++
	}
	unasked := !p.asked
	p.running, p.ready, p.asked = false, false, false
	if unasked && (m.exitIsExplained(p, how, words) || m.retriesStart(p, how, words)) {
		return
	}
	if asAsked && how == Killed {
		m.noteKill(p)
	}
	if p.Spare && p.IsInstance() { // it may be unable to run beside the others
		p.retired = true
	} else if p.isUsers() {
		if unasked && p.IsInstance() {
			m.service.Exited(p.Name, words)
		}
		p.failures = 0
	} else if !asAsked {
		what := history.NoteExited
		if how == Killed || how == Crashed {
			what = history.NoteCrashed
		}
		m.note(what, p, words)
		if p.Role != faults.Broker {
			m.fail(p.Name + " exited unexpectedly: " + words)
		}
	}
	switch a := m.terminatingFault(p); {
	case a != nil: // the fault that ended the process will restart it
		a.exitedAt, a.exitedBy, a.evidence = m.now, how, words
		if a.spec.Erases {
			p.member = false
			m.losesData(p)
		}
	case p.retired:
	case p.failures >= maxFailedStarts && !m.underFault(p):
		m.leaveOut(p, "it exited "+strconv.Itoa(p.failures)+" times in a row before it was ready")
	default:
		p.restartAt = m.now + m.rng.Between(minRestart, maxRestart)
	}
}

// notReadyInTime is the reason for which a starting broker is given up.
const notReadyInTime = "it did not become ready in time"

// startHasFailed reports whether the run stops waiting for p to become ready.
func (m *Machine) startHasFailed(p *process) bool {
	switch {
	case p.Role != faults.Broker:
		return m.timedOut(p.since, readyWithin)
	case p.delay.overdue:
		return len(m.actions) == 0 && m.isHopeless(p.delay)
	}
	return m.timedOut(m.afterStalls(p.since), m.startWithin())
}

// leaveOut abandons a broker that does not come back. The run continues if a majority is left.
func (m *Machine) leaveOut(p *process, why string) {
	m.note(history.NoteAbsent, p, why)
	p.retired, p.givenUp, p.member, p.replaces, m.abandoned = true, true, false, "", true
}

// stopTimedOut records that a broker has not shut down in time. That is a failure if the broker
// was to come back. If the run is done with it, or an episode stops a majority, only Pestle's own broker promises to exit in
// time: other systems may wait for clients, or for a majority that has been stopped too.
func (m *Machine) stopTimedOut(p *process) {
	what := history.NoteAbsent
	if (p.retired || m.stopsWithMajority(p)) && !scenarios.Own(m.plan.Target) {
		what = history.NoteSlowStop
	}
	m.note(what, p, "it did not shut down in time when asked to stop")
}

// supervise restarts p when that is due, and enforces the timeouts for becoming ready,
// joining and exiting.
func (m *Machine) supervise(p *process) {
	if p.running && !p.ready && !p.asked && len(m.actions) > 0 {
		p.since = m.activeTime() // the readiness timeout runs only while no fault is active
	}
	if p.running && !p.ready && m.diskFails(p) {
		p.metFailingDisk = true
	}
	if p.asked && p.by == InOrder && m.obstructed(p) {
		p.since = m.activeTime()
	}
	switch {
	case !p.running:
		deferred := p.IsInstance() && m.service.State().DefersRestarts
		if p.restartAt != never && !deferred && m.reached(p.restartAt) {
			m.start(p)
		}
	case p.asked && p.by == InOrder:
		if m.repeatsStop(p) || !m.timedOut(p.since, stopWithin) {
			return
		}
		switch {
		case p.isUsers(): // it is killed, as a supervisor would do
		case p.Role == faults.Broker:
			m.stopTimedOut(p)
		default:
			m.fail(p.Name + " did not shut down in time when asked to stop")
			m.stopTimedOut(p)
		}
		m.end(p, Killed)
	case p.asked:
		if !m.timedOut(p.since, actWithin) {
			return
		}
		a := m.terminatingFault(p)
		if a == nil {
			m.fail(p.Name + " was killed but did not exit")
			return
		}
		m.giveUp(a, faults.ReasonNoEffect)
	case !p.ready && p.IsInstance() && (p.incarnations > 1 || p.Spare): // the check of its recovery reports this
	case !p.ready && p.IsInstance() && m.serviceState.hostLimits: // the host limits a first start, by the number of services
	case p.Role == faults.Broker && p.awaitsHealedStart():
		m.restartOnHealedDisk(p)
	case !p.ready && !p.retired && m.startHasFailed(p):
		if p.Role != faults.Broker {
			m.fail(p.Name + " did not start in time")
			return
		}
		if m.restartCluster(p.Name + " did not become ready") {
			return
		}
		m.leaveOut(p, notReadyInTime)
		if !m.externalBrokers() {
			m.end(p, Killed)
		}
	case p.ready && p.replaces != "" && m.timedOut(p.since, readyWithin):
		m.leaveOut(p, "it did not join the cluster as the replacement for "+p.replaces)
	}
}
