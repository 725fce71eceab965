package sim

import (
	"cmp"
	"errors"
	"slices"

	"pestle/broker/step"
	"pestle/faults"
	"pestle/history"
	"pestle/history/random"
	"pestle/internal/runnote"
	"pestle/run"
	"pestle/scenarios"
	"pestle/workload"
)

const (
	taskPollEvery = 10 * millisecond // interval at which the harness polls an admin task
	probeEvery    = 10 * millisecond // interval at which the harness probes a starting broker
)

// host is the harness side of the simulation. It executes the commands of run.Machine,
// which controls the run's phases and faults, and reports the results back to it.
type host struct {
	runMachine    *run.Machine
	fx            run.Effects
	machineEvents []run.Event // events not yet delivered to runMachine, in order
	harness       *random.Stream
	requests      []*request
	outcomes      []*request // see forgetRequest
	adminTasks    []adminTask
	waited        [step.PointCount]bool
	active        []faults.Fault // faults with a duration that are currently injected
	received      map[int]int64  // by fault; see countReceived
	lastAdminOp   int64          // time of the last admin operation; 0 if none

	replicaReading *replicaReading       // nil unless the replicas are being read
	replicaIDs     map[bodyDigest]string // the IDs of the intact messages that replicas have listed

	// drainsUnderFaults is true once a broker was asked to give up leadership while faults
	// may be active, as in a rolling restart. The request can be executed late, so the
	// simulator no longer knows which brokers may lead.
	drainsUnderFaults bool

	injections func(faults.Kind) (injection, bool) // looks up how to inject a kind of fault; normally injectionOf
}

// Kinds of harness events. A and B are the two argument fields of schedule.Event.
const (
	evProbe      uint8 = iota + 1 // broker A answers a readiness probe; B identifies its start, so that a restart cancels the probe
	evReply                       // the reply to request A arrives
	evAdminTask                   // poll admin task A
	evStatistics                  // request statistics from the brokers
	evStates                      // compare the brokers' replicated states
	evReplicas                    // poll the read of the replicas
)

// runToEnd executes the whole run.
func (w *world) runToEnd() {
	w.begin()
	w.run(never, func() bool { return false })
	w.runEpilogue()
	w.note(history.Event{Ev: history.Phase, What: history.PhaseEnd})
}

// begin creates the run's state machine and takes its first step.
func (w *world) begin() {
	w.harness = random.New(w.seed, "harness")
	w.runMachine = run.New(run.Config{Plan: w.plan, Seed: w.seed, UndoesDirectories: func(faults.Fault) bool { return true }})
	w.waited, w.injections = waitedPoints(w.plan.Faults), injectionOf
	w.note(history.Event{Ev: history.Note, What: history.NoteWatched})
	w.scheduleHostEvent(statesEvery, evStates, 0, 0)
	w.scheduleHostEvent(statisticsEvery, evStatistics, 0, 0)
	w.notifyMachine(run.Event{})
	w.stepMachine()
}

// notifyMachine queues an event for the run's state machine, which receives it after the
// current event has been handled.
func (w *world) notifyMachine(ev run.Event) { w.machineEvents = append(w.machineEvents, ev) }

// stepMachine steps the run's state machine until no queued events remain.
func (w *world) stepMachine() {
	for i := 0; i < len(w.machineEvents); i++ {
		w.fx.Reset()
		w.runMachine.Step(w.now(), w.machineEvents[i], &w.fx)
		for j := range w.fx.List {
			w.execute(w.now(), &w.fx.List[j])
		}
	}
	w.machineEvents = w.machineEvents[:0]
}

// execute carries out one command of the run's state machine.
func (w *world) execute(now int64, e *run.Effect) {
	p := w.process(e.Process)
	switch e.Kind {
	case run.Write:
		w.traceHarnessLine(now, &e.Line)
		w.note(e.Line)
		if e.Line.Ev == history.Phase {
			w.tenants.enterPhase(now, e.Line.What)
			w.side.enterPhase(now, e.Line.What)
			w.enterBurstPhase(now, e.Line.What)
		}
		if e.Line.Ev == history.Phase && e.Line.What == history.PhaseVerify {
			w.lastMembers = w.survivors()
		}
		if e.Line.Ev == history.Phase && (e.Line.What == history.PhaseQuietEnd || e.Line.What == history.PhaseVerify) {
			w.recordMemory()
			w.checkDeletedTopics(now)
		}
		if e.Line.Ev == history.Phase && e.Line.What == history.PhaseQuietEnd && w.plan.Phases.Silence == 0 {
			w.recordStorage()
		}
	case run.Start:
		p.start(now)
	case run.Stop:
		if !w.delaysStop(now, p) {
			p.post(now, evTerminate, 0)
		}
	case run.Kill:
		p.kill(now, false)
	case run.Hush:
		p.post(now+w.harness.Between(minCallLatency, maxCallLatency), evSilence, uint64(e.Until))
	case run.Drain:
		p.post(now+w.harness.Between(minCallLatency, maxCallLatency), evDrain, 0)
	case run.Hold:
		p.post(now+minCallLatency, evHold, 0)
	case run.Release:
		p.post(now+maxCallLatency, evRelease, 0)
	case run.Rush:
		p.post(now+minCallLatency, evRush, uint64(e.Count))
	case run.RushLong:
		p.post(now+minCallLatency, evRushLong, uint64(e.Count))
	case run.Flood:
		p.post(now+minCallLatency, evFlood, uint64(e.Count))
	case run.Postpone:
		p.post(now+minCallLatency, evPace, uint64(workload.EvPostpone))
	case run.Resume:
		p.post(now+minCallLatency, evPace, uint64(workload.EvResume))
	case run.Probe:
		p.post(now+minCallLatency, evPace, uint64(workload.EvProbe))
	case run.MoveLeader:
		w.moveLeader(now, w.brokerOf(p))
	case run.ReadReplicas:
		w.readReplicas(now, e.Channels)
	case run.Impose:
		w.injectFault(now, e.Fault)
	case run.Lift:
		w.healFault(now, e.Fault)
	case run.Create:
		if w.runMachine.Progress().Phase == history.PhaseBoot { // a channel may also be created later, while faults are active
			w.recordMemory()
		}
		w.create(now, e.Channels)
	case run.Operate:
		w.operate(now, e.Deed, e.Channels)
	case run.Look:
		survey := w.pollStatus()
		if w.side.holdsDrain() {
			survey.Left = nil // unknown, so that the drain phase goes on
		}
		w.notifyMachine(run.Event{Kind: run.Surveyed, Survey: survey})
	case run.Replace:
		w.replace(now, w.brokerOf(w.process(e.Peer)), w.brokerOf(p))
	case run.Reconfigure:
		w.reconfigure(now, e)
	case run.Done:
		if e.Text != "" {
			w.fail(errors.New(e.Text))
		}
	}
}

// traceHarnessLine adds the harness's phase and fault events to the trace.
func (w *world) traceHarnessLine(now int64, e *history.Event) {
	if e.Ev != history.Note {
		w.traceMoment(now, cmp.Or(e.Target, scenarios.Harness), harnessMoment(e), e.What, uint64(e.Ref))
	}
}

// note appends an event to the harness's history.
func (w *world) note(e history.Event) {
	if e.What == history.NoteAbsent && e.Ev == history.Note {
		e.Text += "; its log ends: " + w.brokerOf(w.process(e.Target)).lastLogLine()
	}
	w.observed(w.now(), w.record.append(w.now(), 0, e))
}

// observed passes each history event of any process to the run's state machine as soon as
// it is written.
func (w *world) observed(now int64, e history.Event) {
	w.runMachine.Observe(now, e)
	w.checkShares(now, &e)
}

// handleHostEvent handles a scheduled harness event.
func (w *world) handleHostEvent(now int64, kind uint8, a, b uint64) {
	switch kind {
	case evProbe:
		if p := w.processes[a]; p.epoch == uint32(b) {
			w.notifyMachine(run.Event{Kind: run.Ready, Process: p.name})
		}
	case evReply:
		w.handleReply(now, w.requests[a])
		w.replicaAnswered(now, int(a), w.requests[a].reply)
		w.forgetRequest(a)
	case evAdminTask:
		w.pollTask(now, a)
	case evStatistics:
		w.requestStatistics(now)
	case evReplicas:
		w.pollReplica(now)
	case evStates:
		w.compareStates(now)
	}
}

// scheduleReadyProbe is called when a broker starts serving clients. It schedules the probe
// by which the harness finds that out.
func (w *world) scheduleReadyProbe(now int64, p *process) {
	w.scheduleHostEvent(now+w.harness.Below(probeEvery), evProbe, uint64(p.host), uint64(p.epoch))
}

// pollStatus returns the current leaders, the lagging brokers and the number of messages
// left in each channel.
func (w *world) pollStatus() history.Survey {
	s := history.Survey{Leader: w.leaderOf(w.workloadGroup()), Metadata: w.leaderOf(0), Behind: w.laggingBrokers()}
	lead := w.process(s.Leader)
	if lead == nil {
		return s
	}
	stats := w.brokerOf(lead).stats(w.now())
	if stats == nil {
		return s
	}
	for _, t := range stats.Topics {
		if t.Name == w.plan.Workload.Topic {
			s.Left = map[string]int64{}
			for _, c := range t.Channels {
				s.Left[c.Name] = t.Depth + c.Depth + c.InFlight + c.Deferred
			}
		}
	}
	return s
}

// laggingBrokers returns the names of the brokers that have applied fewer entries than
// another broker.
func (w *world) laggingBrokers() (names []string) {
	for _, b := range w.brokers {
		if b.ready && b.core.TakesPart() && b.lags() {
			names = append(names, b.name)
		}
	}
	return names
}

// lags reports whether another broker has applied entries that b has not.
func (b *broker) lags() bool {
	for group := range groupsOf(b.core) {
		if b.core.View(group).Applied < b.watch.Applied(group) {
			return true
		}
	}
	return false
}

// isCatchingUpToJoin reports whether b lags, and has yet to become a voter of some group.
func (b *broker) isCatchingUpToJoin() bool {
	if !b.ready || !b.lags() {
		return false
	}
	for group := range groupsOf(b.core) {
		if !slices.Contains(b.core.Voters(group), b.number) {
			return true
		}
	}
	return false
}

// recordMemory writes each broker's memory use to the history, provided that no messages
// are queued or in flight.
func (w *world) recordMemory() {
	if w.side != nil {
		return // side topics are never idle
	}
	if w.footprint == nil || w.watch.bursts.occupyBrokers() {
		return
	}
	//det:orderfree any non-empty channel gives the same result
	for _, n := range w.pollStatus().Left {
		if n != 0 {
			return
		}
	}
	for _, b := range w.brokers {
		if b.ready {
			bytes, entries := w.footprint(b.core)
			w.note(runnote.Line[history.Event](runnote.Memory{Broker: b.name, Bytes: int(bytes), Entries: entries}))
		}
	}
}

// recordStorage writes the total size of each broker's files to the history. Old files are
// only cleaned up while new ones are written, so an idle period would not change the sizes.
func (w *world) recordStorage() {
	if w.side != nil {
		return // the checker does not know how much the side topics store
	}
	for _, b := range w.brokers {
		size := int64(0)
		for _, file := range b.disk.Files() {
			n, _ := b.disk.Size(file)
			size += n
		}
		if b.ready {
			w.note(runnote.Line[history.Event](runnote.Storage{Broker: b.name, Bytes: int(size)}))
		}
	}
}

// create asks the brokers to create the workload's topic and the given channels.
func (w *world) create(now int64, channels []string) {
	todo := w.createRequests(append([]string{""}, channels...))
	w.startTask(now, adminTask{todo: todo, done: func() bool { return true }, doneEvent: run.Event{Kind: run.Created}})
}

// createRequests returns the requests that create the given channels. An empty name stands
// for the topic itself.
func (w *world) createRequests(channels []string) (todo []step.Request) {
	for _, c := range channels {
		r := step.Request{Kind: step.ReqCreateChannel, Topic: w.plan.Workload.Topic, Channel: c}
		if c == "" {
			r.Kind = step.ReqCreateTopic
		}
		todo = append(todo, r)
	}
	return todo
}

// operate starts the admin operation d on the topic, a channel or a broker.
func (w *world) operate(now int64, d scenarios.Deed, again []string) {
	if d.Do == scenarios.Drain || d.Do == scenarios.Serve {
		w.drainLeadership(now, d.Do == scenarios.Drain, w.brokerOf(w.process(d.Channel)))
		return
	}
	w.lastAdminOp = now
	kind := map[string]step.RequestKind{
		scenarios.Pause: step.ReqPause, scenarios.Unpause: step.ReqResume, scenarios.Empty: step.ReqEmpty, scenarios.Renew: step.ReqDelete,
	}
	var todo []step.Request
	for _, channel := range d.Gone(again) {
		todo = append(todo, step.Request{Kind: kind[d.Do], Topic: w.plan.Workload.Topic, Channel: channel})
	}
	w.startTask(now, adminTask{todo: append(todo, w.createRequests(again)...), done: func() bool { return true }, doneEvent: run.Event{Kind: run.Operated}})
}

// drainLeadership asks the cluster to keep b from leading, or to let it lead again if the
// flag is false.
func (w *world) drainLeadership(now int64, begin bool, b *broker) {
	b.draining = begin
	w.startTask(now, adminTask{
		todo: []step.Request{{Kind: step.ReqDrain, Node: b.number, Undo: !begin}},
		done: func() bool { return true }, doneEvent: run.Event{Kind: run.Operated},
	})
}

// replace asks the cluster to replace a permanently lost broker with a new one.
func (w *world) replace(now int64, gone, come *broker) {
	w.startTask(now, adminTask{
		todo: []step.Request{{Kind: step.ReqReplace, Node: gone.number, NewNode: come.number, Address: come.name}},
		done: func() bool { return w.replaced(gone, come) }, doneEvent: run.Event{Kind: run.Joined, Process: come.name}, exclude: come,
	})
}
