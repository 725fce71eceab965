package run

import (
	"cmp"
	"slices"

	"pestle/faults"
	"pestle/history"
	"pestle/scenarios"
	"pestle/systems/target"
)

// This file carries out the administrative faults (faults.IsAdmin), and the audits that follow
// operations. The host makes the calls and writes them to the history. The machine decides
// when a task starts and how long the cluster may take.

// Task is a sequence of administrative calls that the host makes for the effect Administer.
// A host runs one task at a time: a new one ends the previous one.
type Task struct {
	Kind     TaskKind
	Action   string   // for TaskAction, the name of the action
	Replicas int      // for TaskAction, the number of replicas that the workload's topic must have afterwards
	Channels []string // for TaskAction, the channels concerned

	Brokers   []string // the members that still have their data, in order
	Available []string // those of them that are ready and under no fault
}

// TaskKind identifies what a Task does.
type TaskKind uint8

// The kinds of tasks.
const (
	TaskAudit        TaskKind = iota // check the side topics, and wait until every replica has caught up
	TaskCreateTopics                 // create the fault's side topics that do not exist, and publish to them
	TaskDeleteTopics                 // delete the fault's side topics
	TaskAction                       // carry out Task.Action
)

// Values of step.change for the steps of administrative faults.
const (
	runTask target.Change = "task" // have the host run step.task
	waitFor target.Change = "wait" // wait for the fault's duration
)

// auditRef stands for an audit where a fault's number is expected.
const auditRef = 0

// administration is the machine's state for administrative calls.
type administration struct {
	enabled  bool  // the host supports the effects Administer and Abandon
	replicas int   // number of replicas of the workload's topic; during a change, the lower one
	calmFrom int64 // when a fault was last active, on the clock of Machine.activeTime

	since    int64  // when the timeout of the current call started, on the same clock
	degraded string // a broker that was without its data during the current task, or ""

	witnesses []string   // the brokers that had their data when the current task started
	wiped     []*process // the brokers that were ready again after a wipe when the current audit started

	changed  bool // some operation has taken effect
	auditDue bool // something has changed since the last audit began
	auditing bool
	failed   bool // an audit has timed out, so only the final one is still made
}

// planAdmin plans all steps of an administrative fault.
func (m *Machine) planAdmin(o *operation) {
	f := o.fault
	task := func(kind TaskKind) step { return step{change: runTask, task: Task{Kind: kind}} }
	action := func(name string, replicas int) step {
		return step{change: runTask, task: Task{Kind: TaskAction, Action: name, Replicas: replicas, Channels: m.actionChannels(f)}}
	}
	o.closing = true
	switch replicas := min(m.admin.replicas, m.countVoters()); {
	case f.Kind == faults.Topics && f.Action == faults.ActionCreate:
		o.steps = []step{task(TaskCreateTopics)}
	case f.Kind == faults.Topics && f.Action == faults.ActionDelete:
		o.steps = []step{task(TaskDeleteTopics)}
	case f.Kind == faults.Topics:
		o.steps = []step{task(TaskDeleteTopics), {change: waitFor}, task(TaskCreateTopics)}
	case f.Kind == faults.Reassign:
		o.steps = []step{action(target.ActionReassign, replicas)}
	case f.Kind == faults.Admin:
		o.steps = []step{action(f.Action, replicas)}
	case int(f.Count) > m.countVoters():
		o.reason = faults.ReasonClusterSize
	case f.Then == faults.ThenRollback:
		o.steps = []step{action(target.ActionSetReplicas, int(f.Count)), {change: waitFor}, action(target.ActionSetReplicas, replicas)}
	default:
		o.steps = []step{action(target.ActionSetReplicas, int(f.Count))}
	}
}

// actionChannels returns the channels that an action concerns: the one that it re-creates,
// or else all that exist.
func (m *Machine) actionChannels(f faults.Fault) []string {
	channels := channelsOf(m.plan.Workload)
	if m.recreatesChannel(f) {
		return []string{cmp.Or(f.Argument, channels[0])}
	}
	return slices.DeleteFunc(channels, m.awaitsCreation)
}

func (m *Machine) recreatesChannel(f faults.Fault) bool {
	kind, _ := m.plan.Target.Describe()
	action, _ := kind.Action(f.Action)
	return f.Kind == faults.Admin && action.RecreatesChannel
}

// startTaskStep starts a step of an administrative fault, or ends the fault if the step is
// not safe. It reports false if the step has to wait.
func (m *Machine) startTaskStep(o *operation, s *step) bool {
	if s.task.Action == target.ActionSetReplicas && s.task.Replicas < m.admin.replicas {
		// Nobody would drop replicas without knowing that the remaining ones are intact.
		if m.countLost(nil) > 0 {
			o.reason = faults.ReasonTooManyAway
			return true
		}
		if slices.ContainsFunc(m.actions, func(a *action) bool { return destroysData(a.spec) }) {
			return false
		}
		m.admin.replicas = s.task.Replicas
	}
	if o.started, o.waitEnd = true, m.now+o.fault.For; s.change == runTask {
		m.startTask(o.fault, s.task)
	}
	return true
}

// destroysData reports whether a fault of this kind can destroy data that is safe only
// because other brokers have it too.
func destroysData(s faults.Spec) bool {
	return s.Loses() || s.CutsPower || s.Fails == faults.Syncs
}

// tooFewReplicas reports whether a fault must be skipped, because it could destroy data of
// which an operation has left too few copies. The copies of the owner's topics are what a run tests.
func (m *Machine) tooFewReplicas(a *action) bool {
	return a.on.Role == faults.Broker && destroysData(a.spec) && m.admin.replicas < m.plan.Target.Replicas()
}

// startTask has the host run a task. It replaces the audit in progress, if any.
func (m *Machine) startTask(f faults.Fault, t Task) {
	for _, p := range m.processes {
		if p.voter && !p.lost() && !p.retired {
			t.Brokers = append(t.Brokers, p.Name)
			if p.ready && !m.underFault(p) {
				t.Available = append(t.Available, p.Name)
			}
		}
	}
	m.beginCalls()
	m.admin.witnesses = t.Brokers
	m.do(Effect{Kind: Administer, Fault: f, Task: t})
}

// beginCalls starts the timeout of a task or cluster change. An audit that it interrupts is
// repeated later.
func (m *Machine) beginCalls() {
	a := &m.admin
	a.auditDue, a.auditing = a.auditDue || a.auditing, false
	a.since, a.degraded, a.witnesses = m.activeTime(), "", nil
}

// advanceTaskStep advances a step of an administrative fault and reports whether it has ended.
func (m *Machine) advanceTaskStep(o *operation, s *step) (ended bool) {
	switch {
	case s.change == waitFor:
		return m.reached(o.waitEnd)
	case o.complete:
		o.done = append(o.done, describeTask(s.task))
		if s.task.Action == target.ActionSetReplicas {
			m.admin.replicas = s.task.Replicas
		}
	case o.reason != "":
		return true
	case !m.callTimedOut():
		return false
	default:
		o.reason = m.abandonCall()
	}
	if m.recreatesChannel(o.fault) { // a call that timed out may have done it too
		for _, what := range []string{history.NoteDeleted, history.NoteCreated} {
			m.record(history.Event{Ev: history.Note, What: what, Topic: m.plan.Workload.Topic, Channel: s.task.Channels[0]})
		}
	}
	return true
}

// describeTask describes a completed task for the run's fault log.
func describeTask(t Task) string {
	switch t.Kind {
	case TaskCreateTopics:
		return "topics created"
	case TaskDeleteTopics:
		return "topics deleted"
	}
	return t.Action + " done"
}

// callTimedOut reports whether the host's current call has had all of its time. That time
// starts again while a fault is active, and while brokers restart after one.
func (m *Machine) callTimedOut() bool {
	a := &m.admin
	if len(m.actions) > 0 || !m.settled(faults.Broker) && m.activeTime() < a.calmFrom+m.startWithin() {
		a.since = m.activeTime()
	}
	if a.degraded = cmp.Or(a.degraded, m.withoutData()); a.degraded != "" {
		return m.timedOut(a.since, m.patience(changeWithin/2))
	}
	return m.timedOut(a.since, m.patience(changeWithin))
}

// withoutData returns a broker whose loss of data may keep a call from succeeding, or "". A
// wiped broker counts only until an audit has shown that it caught up.
func (m *Machine) withoutData() string {
	for _, p := range m.processes {
		if m.dataAtRisk(p) && (!p.caughtUp || p.diskDamaged || p.retired) {
			return p.Name
		}
	}
	return ""
}

// abandonCall makes the host give up its current call, and returns why the operation ends.
// The call counts against the system unless a broker has lost its data. Even then, a majority
// that has kept its data must agree on which topics exist.
func (m *Machine) abandonCall() faults.Reason {
	if m.broken {
		m.noteShortWait()
		m.do(Effect{Kind: Abandon})
		return faults.ReasonNoEffect
	}
	if a := &m.admin; a.degraded != "" {
		e := Effect{Kind: Abandon, Process: a.degraded}
		if 2*len(a.witnesses) > m.countVoters() && !slices.ContainsFunc(a.witnesses, func(name string) bool { return m.process(name).lost() }) {
			e.Waited = changeWithin / 2
		}
		m.do(e)
		return faults.ReasonTooManyAway
	}
	m.do(Effect{Kind: Abandon, Waited: changeWithin})
	return faults.ReasonNoEffect
}

// recordsChanges reports whether cluster changes, such as adding a broker, are judged as
// administrative calls. For Pestle's own broker they excuse less, and are judged by the
// property comes-back, as in simulation.
func (m *Machine) recordsChanges() bool { return m.admin.enabled && !scenarios.Own(m.plan.Target) }

// changeRefused ends an operation whose cluster change or action the system has refused, and
// undoes the preparations for a change of membership.
func (m *Machine) changeRefused(o *operation, s *step) {
	o.reason = faults.ReasonRefused
	if s.on != nil && s.on.leaving {
		s.on.leaving = false
		m.noteChanged(history.NoteAdded, s.on)
	}
	if p := s.spare; p != nil {
		if p.joining, p.retired, p.restartAt = false, true, never; p.running {
			m.end(p, Killed)
		}
		m.noteChanged(history.NoteRemoved, p)
	}
}

// requestAudit records that the cluster has changed, so that its replicas must catch up.
func (m *Machine) requestAudit() {
	m.admin.changed, m.admin.auditDue = m.admin.enabled, m.admin.enabled
}

// beginAudit has the host check the side topics and wait for the replicas.
func (m *Machine) beginAudit() {
	m.startTask(faults.Fault{Ref: auditRef}, Task{Kind: TaskAudit})
	m.admin.auditDue, m.admin.auditing = false, true
	m.admin.wiped = slices.DeleteFunc(slices.Clone(m.processes), func(p *process) bool { return p.member || p.diskDamaged || !p.ready || p.asked })
}

// auditSucceeded records that the replicas of the wiped brokers have caught up.
func (m *Machine) auditSucceeded() {
	for _, p := range m.admin.wiped {
		p.caughtUp = true
	}
}

// losesData records that a broker's data is being lost, so that earlier audits say nothing
// about it any more.
func (m *Machine) losesData(p *process) {
	p.caughtUp = false
	m.admin.wiped = slices.DeleteFunc(m.admin.wiped, func(other *process) bool { return other == p })
}

// advanceAudit starts an audit after each operation, and enforces its timeout. Faults
// continue meanwhile, but the next fault-free window waits for the audit.
func (m *Machine) advanceAudit() {
	a := &m.admin
	if len(m.actions) > 0 {
		a.calmFrom = m.activeTime()
	}
	if a.auditDue && !a.failed && m.operation == nil && m.phase == history.PhaseChaos && !m.quiet.open {
		m.beginAudit()
	}
	switch {
	case !a.auditing:
	case m.operation != nil: // the operation may restart or remove the brokers that the audit waits for
		m.beginCalls()
		m.do(Effect{Kind: Abandon})
	case m.callTimedOut():
		m.abandonCall()
		m.madeProgress()
		a.auditing, a.failed, m.deadline = false, true, m.now
	}
}

// finalAudit is the stage that repeats the audit after all faults have ended.
func (m *Machine) finalAudit() stage {
	return stage{skip: func() bool { return !m.admin.changed }, enter: m.beginAudit, done: func() bool { return !m.admin.auditing }}
}

// delaysQuiet reports whether the next fault-free window must wait for an audit, or for a
// program of a command fault.
func (m *Machine) delaysQuiet() bool {
	return !m.quiet.open && (m.admin.auditing || slices.ContainsFunc(m.actions, func(a *action) bool { return a.fault.Kind == faults.Command }))
}

// release returns what an upgrade starts: a binary of Pestle's broker, or a version of another
// system.
func release(f faults.Fault) string { return cmp.Or(f.Program, f.Version) }

// firstRelease is like release, for the brokers at the start of a run.
func firstRelease(t scenarios.Target) string { return cmp.Or(t.Program, t.Version) }
