package driver

import (
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"syscall"

	"pestle/faults"
	"pestle/history"
	"pestle/internal/appnote"
	"pestle/internal/wait"
	"pestle/run"
	"pestle/scenarios"
	"pestle/services"
	"pestle/systems"
)

// execute carries out one command of the run's state machine.
func (l *runner) execute(e *run.Effect) {
	l.cueAfter(e)
	switch e.Kind {
	case run.Write:
		if err := l.checkSetup(e.Line); err != nil {
			l.check(err)
			return
		}
		l.booted = l.booted || e.Line.Ev == history.Phase && e.Line.What != history.PhaseBoot
		verify := e.Line.Ev == history.Phase && e.Line.What == history.PhaseVerify
		if verify {
			l.beginVerify(e.Down)
		}
		if e.Line.Ev == history.Phase {
			l.phaseChanged(e.Line.What)
			l.advanceSideTopics(e.Line.What)
			l.advanceValues(e.Line.What)
			l.advanceManyTopics(e.Line.What)
		}
		if e.Line.Ev == history.Note && e.Line.What == history.NoteAbsent {
			e.Line.Text = l.describeAbsence(e.Line)
		}
		if stalled, ok := e.Line.AppNote().(appnote.Stalled); ok {
			l.app.NoteLogTails(stalled.Instance)
		}
		l.check(l.history.note(e.Line))
		l.followLeader(e.Line)
		l.noteOutOfMemory(e.Line)
		if e.Line.Ev == history.Note && e.Line.What == history.NoteAbsent {
			l.inspectAbsent(e.Line.Target)
		}
		if e.Line.Ev == history.Phase && e.Line.What == history.PhaseWarmUp {
			l.watchDirectories()
		}
		if e.Line.Ev == history.Phase && e.Line.What == history.PhaseChaos {
			l.check(l.app.CheckNoContainerScript())
		}
		if verify && !e.Down {
			l.noteVanished()
			l.inspectAtEnd()
		}
	case run.Start:
		if l.node(e.Process).Name != "" {
			l.check(l.useProgram(e.Process, e.Program))
			l.traceNextStart(e.Process, e.Traced)
		}
		l.start(e.Process)
	case run.Stop:
		if l.node(e.Process).Name != "" && l.verifying {
			l.stopAdmin()
		}
		l.signal(e.Process, syscall.SIGTERM)
	case run.Kill:
		l.signal(e.Process, syscall.SIGKILL)
	case run.Hush:
		l.check(l.Host.Tell(e.Process, "hush "+strconv.FormatInt(e.Until, 10)))
	case run.Drain:
		l.check(l.Host.Tell(e.Process, "drain"))
	case run.Hold:
		l.check(l.Host.Tell(e.Process, "hold"))
	case run.Release:
		l.check(l.Host.Tell(e.Process, "release"))
	case run.Rush:
		l.check(l.Host.Tell(e.Process, "rush "+strconv.Itoa(e.Count)))
	case run.RushLong:
		l.check(l.Host.Tell(e.Process, "rush-long "+strconv.Itoa(e.Count)))
	case run.Flood:
		l.check(l.Host.Tell(e.Process, "flood "+strconv.Itoa(e.Count)))
	case run.Postpone:
		l.check(l.Host.Tell(e.Process, "postpone"))
	case run.Resume:
		l.check(l.Host.Tell(e.Process, "resume"))
	case run.Probe:
		l.check(l.Host.Tell(e.Process, "probe"))
	case run.SetMemory:
		l.memory.Ask(e.Memory)
	case run.MoveLeader:
		go l.moveLeader(l.node(e.Process))
	case run.ReadReplicas:
		go l.readReplicas(l.cluster.Members(), e.Channels)
	case run.SeekLoss:
		go l.seekLoss(l.members(""))
	case run.Impose:
		l.inject(e.Fault)
	case run.Lift:
		switch {
		case e.Fault.FailsCall():
			l.healCalls(e.Fault)
		case e.Fault.Kind.Spec().Pauses:
			l.signalFault(e.Fault, syscall.SIGCONT, Lifted)
		case e.Fault.Kind == faults.Command:
			l.healCommand(e.Fault)
		case e.Fault.Kind.Spec().NewContainer: // its target's exit has released it
			l.activeFaults[e.Fault.Ref] = e.Fault
			l.Host.Lift(e.Fault)
		default:
			l.Host.Lift(e.Fault)
		}
	case run.Create:
		l.createTwin(l.members(""), e.Channels)
	case run.Operate:
		go l.operate(l.members(""), e.Deed, e.Channels)
	case run.Look:
		if _, reports := l.system.(systems.CatchUpReporter); reports && e.Replicas {
			nodes := l.cluster.Members()
			l.schedulePoll(func() { l.pollReplicas(nodes) })
		} else {
			nodes, within := l.members(""), l.statusTimeout()
			l.schedulePoll(func() { l.pollStatus(nodes, within) })
		}
	case run.Replace:
		go l.replace(l.members(e.Process), l.node(e.Peer), l.node(e.Process))
	case run.Reconfigure:
		l.requestChange(e.Fault.Ref, systems.Change{Kind: e.Change, Node: l.node(e.Process), New: l.node(e.Peer)})
	case run.Administer:
		l.administer(e.Fault, e.Task)
	case run.Abandon:
		l.abandonCall(e.Waited, e.Process)
	case run.AwaitEffects:
		l.app.AwaitEffects()
	case run.Instruct:
		l.app.Instruct(e.Command)
	case run.Grant:
		l.grant(e.Until)
	case run.Done:
		l.over = true
		if e.Text != "" {
			l.check(errors.New(l.app.ExplainFailure(e.Text)))
		} else if e.Down {
			l.collectLastEvidence()
		}
	}
}

// beginVerify makes the checks that follow the drain. It blocks the run. Brokers that are down would use
// up the timeout of each check, so they are only asked briefly for their messages.
func (l *runner) beginVerify(down bool) {
	l.verifying = true
	l.app.Finish()
	if down {
		l.readBack(downWithin)
		return
	}
	l.finishSideTopics()
	l.awaitManyTopics()
	l.readValues()
	l.noteLeftovers()
	l.readBack(readBackWithin)
	l.checkNeighbours()
	l.checkResources()
}

func (l *runner) node(name string) systems.Node {
	for _, n := range l.nodes {
		if n.Name == name {
			return n
		}
	}
	return systems.Node{}
}

// members returns the brokers that have been started, except the one with the given name.
// Brokers that have left the cluster of a third-party system are omitted too.
func (l *runner) members(not string) (list []systems.Node) {
	for _, n := range l.nodes {
		if l.incarnations[n.Name] > 0 && n.Name != not && (!slices.Contains(l.replaced, n) || scenarios.Own(l.Plan.Target)) {
			list = append(list, n)
		}
	}
	return list
}

// start starts or restarts a process. A broker is then probed for readiness; a client
// reports readiness in its history.
func (l *runner) start(process string) {
	l.incarnations[process]++
	if isService(process) { // the run does not wait for it, but judges what depends on it
		l.check(l.Host.Start(process))
		l.enqueue(run.Event{Kind: run.Ready, Process: process})
		return
	}
	if isInstance(process) {
		life := l.incarnations[process]
		started := l.app.Start(process, life)
		if started && life == 1 {
			go l.watchStarvation(process)
		}
		return
	}
	n := l.node(process)
	if n.Name == "" {
		l.inbox.open(process)
	}
	l.check(l.Host.Start(process))
	if n.Name != "" {
		l.probe(n)
		if l.incarnations[process] == 1 {
			go l.watchStarvation(process)
			l.watchLeadership(n)
		}
	}
}

// signal sends a terminating signal in the background. It is not an error if the process
// has just exited, because that exit will be reported.
func (l *runner) signal(process string, s syscall.Signal) {
	l.noteSignal(process, s)
	go func() {
		if err := l.Host.Signal(process, s); err != nil && !errors.Is(err, os.ErrProcessDone) {
			l.post(func() { l.check(err) })
		}
	}()
}

// noteSignal records that a process was sent SIGTERM. It ignores other signals.
func (l *runner) noteSignal(process string, s syscall.Signal) {
	if s == syscall.SIGTERM {
		l.stopping[process] = true
	}
}

// signalOf returns the signal that injects a fault of kind k. It returns false for the
// kinds that need more than a signal, which Host.Impose injects.
func signalOf(k faults.Kind) (s syscall.Signal, known bool) {
	switch k {
	case faults.Kill, faults.Wipe, faults.Replace:
		return syscall.SIGKILL, true
	case faults.Stop:
		return syscall.SIGTERM, true
	case faults.Pause:
		return syscall.SIGSTOP, true
	}
	return 0, false
}

// cannot returns the reason why the host cannot inject f, or "" if it can.
func (l *runner) cannot(f faults.Fault) string {
	if f.AtFilePoint() && l.cannotTrace() != "" {
		return l.cannotTrace()
	}
	if _, own := signalOf(f.Kind); own || f.FailsCall() {
		return ""
	}
	if faults.IsOperation(f.Kind) {
		return l.cannotOperate(f)
	}
	if f.Kind == faults.Command {
		return l.cannotRunCommands()
	}
	return l.Host.Can(f)
}

// inject injects a fault. The moment at which it takes effect is learned late, so the
// harness buffers its later history events to keep them in order.
func (l *runner) inject(f faults.Fault) {
	l.activeFaults[f.Ref] = f
	l.history.expect(f.Ref)
	if f.AtFilePoint() {
		l.files.holdFor(f.Ref)
	}
	if f.Kind.Spec().NewContainer {
		l.noteSignal(f.Target, syscall.SIGTERM)
	}
	if s, own := signalOf(f.Kind); own {
		l.signalFault(f, s, Imposed)
	} else if f.Kind == faults.Command {
		l.runCommand(f)
	} else if f.FailsCall() {
		l.failCall(f)
	} else {
		l.Host.Impose(f)
	}
}

// signalFault sends the signal that injects or heals a fault. A SIGSTOP counts as having
// taken effect when Host.Signal returns, and a terminating signal when the process exits.
func (l *runner) signalFault(f faults.Fault, s syscall.Signal, edge Edge) {
	l.noteSignal(f.Target, s)
	if s == syscall.SIGTERM {
		s = l.stopSignal(f.Target)
	}
	go func() {
		a := Actuation{Ref: f.Ref, Edge: edge, Err: l.Host.Signal(f.Target, s)}
		l.post(func() {
			if a.Err == nil && s == syscall.SIGSTOP {
				a.Evidence = "stopped"
				l.handleActuation(Actuation{Ref: f.Ref, On: []Link{{Process: f.Target}}, At: math.MaxInt64})
			}
			l.handleActuation(a)
		})
	}()
}

// handleActuation processes the host's report about a fault.
func (l *runner) handleActuation(a Actuation) {
	f, active := l.activeFaults[a.Ref]
	switch {
	case !active: // the fault's target exited before this report arrived
	case errors.Is(a.Err, os.ErrProcessDone) && a.Edge == Imposed:
		l.releaseFault(a.Ref)
		l.enqueue(run.Event{Kind: run.Missed, Ref: a.Ref})
	case errors.Is(a.Err, ErrNoEffect):
		l.releaseFault(a.Ref)
		l.enqueue(run.Event{Kind: run.Missed, Ref: a.Ref, Text: a.Err.Error()})
	case a.Err != nil && !errors.Is(a.Err, os.ErrProcessDone):
		l.check(a.Err)
	case a.Edge == Looked:
		for _, on := range a.On {
			l.enqueue(run.Event{Kind: run.Touched, Ref: a.Ref, Process: on.Process, Peer: on.Peer, MetMessages: a.MetMessages, At: l.history.open[a.Ref]})
		}
		if f.MetersRepair() {
			l.enqueue(run.Event{Kind: run.Received, Ref: a.Ref, Bytes: a.Received})
		}
		l.history.settle(a.Ref, a.At)
	case a.Edge == Imposed:
		l.files.stopHoldingFor(a.Ref)
		l.enqueue(run.Event{Kind: run.Imposed, Ref: a.Ref, Text: a.Evidence})
		if spec, _ := faults.Find(f.Kind); spec.MaxFor == 0 {
			l.releaseFault(a.Ref)
		}
	default:
		l.releaseFault(a.Ref)
		l.enqueue(run.Event{Kind: run.Lifted, Ref: a.Ref, Text: a.Evidence})
	}
}

// releaseFault records that a fault can have no further effects.
func (l *runner) releaseFault(ref int) {
	delete(l.activeFaults, ref)
	l.files.stopHoldingFor(ref)
	l.history.settle(ref, math.MaxInt64)
}

// exited handles the exit of a process.
func (l *runner) exited(e Exit) {
	if e.Err != nil {
		l.check(fmt.Errorf("run %s: %w", e.Process, e.Err))
		return
	}
	broker := l.node(e.Process).Name != ""
	if !broker && !isInstance(e.Process) && !isService(e.Process) {
		l.check(l.inbox.close(e.Process, l.observe))
	}
	if stopProbing := l.probing[e.Process]; stopProbing != nil {
		stopProbing()
	}
	l.app.Exited(e.Process)
	words, crash := l.Host.LastWords(e.Process)
	end := endOf(e, crash)
	if end == run.ByItself && broker && l.stopping[e.Process] && slices.Contains(l.graceful, e.Code) {
		end = run.InOrder
	}
	if isInstance(e.Process) && l.stopping[e.Process] { // an application may end with any code, or have to be killed
		end = run.InOrder
	}
	delete(l.stopping, e.Process)
	for ref, f := range l.activeFaults { // at most one active fault ends this process
		spec := f.Kind.Spec()
		if f.Target != e.Process || !spec.Ends {
			continue
		}
		// A stop has had its effect even if the process crashed or hung in its shutdown.
		if end == run.Killed || spec.Graceful {
			l.enqueue(run.Event{Kind: run.Touched, Ref: ref, Process: e.Process, At: l.history.open[ref]})
		}
		if f.Kind == faults.Wipe {
			l.check(l.Host.LoseData(e.Process))
		}
		l.releaseFault(ref)
	}
	text := e.How
	if end == run.ByItself || end == run.Crashed || isInstance(e.Process) && end == run.InOrder {
		text += "; its log ends: " + words
	}
	l.enqueue(run.Event{Kind: run.Exited, Process: e.Process, End: end, Text: text})
}

// endOf classifies a process's exit. A Go program has a non-zero exit code both after a
// panic and after an ordinary error, so the argument crash says whether its log shows a
// panic.
func endOf(e Exit, crash bool) run.End {
	switch {
	case e.Signal == syscall.SIGKILL:
		return run.Killed
	case e.Signal == syscall.SIGTERM, e.Signal == 0 && (e.Code == 0 || e.Code == 128+int(syscall.SIGTERM)): // a JVM exits with 128+SIGTERM after a graceful stop
		return run.InOrder
	case e.Signal != 0, crash:
		return run.Crashed
	}
	return run.ByItself
}

// create creates the topic and its channels. It retries on each broker in turn, because a
// cluster may reject requests during an election.
func (l *runner) create(nodes []systems.Node, channels []string) {
	version := l.system.Version(l.ctx, nodes[0])
	refused := func(topic, channel string) bool {
		for turn := 0; l.ctx.Err() == nil; turn++ {
			err := l.system.Create(l.ctx, nodes[turn%len(nodes)], topic, channel)
			if err == nil {
				break
			}
			if errors.Is(err, systems.ErrRefused) {
				l.post(func() {
					if !l.booted {
						err = l.setupError(err.Error())
					}
					l.enqueue(run.Event{Kind: run.Created, Text: err.Error()})
				})
				return true
			}
			l.firstStart.createErr.Store(&err)
			wait.Sleep(l.ctx, createEvery)
		}
		return false
	}
	for _, read := range l.Plan.Demands().Topics {
		if refused(read, "") || refused(read, services.OutputChannel) {
			return
		}
	}
	if !l.Plan.Target.Undeclared {
		channels = append([]string{""}, channels...)
	}
	for _, channel := range channels {
		if refused(l.Plan.Workload.Topic, channel) {
			return
		}
		if inventory, ok := l.system.(systems.Inventory); ok {
			go l.confirmExists(inventory, nodes, channel)
		}
	}
	if err := l.readSetup(nodes, channels); err != nil {
		l.post(func() { l.check(err) })
		return
	}
	if w, planned := l.valueWorkload(); planned {
		l.storeOnce.Do(func() { _ = w.Create(l.ctx) }) // it fails only when the run is over
	}
	created := run.Event{Kind: run.Created}
	l.neighboursOnce.Do(func() { created.For = l.setUpNeighbours(nodes) + l.createManyTopics() })
	l.post(func() { l.version = version; l.enqueue(created) })
}

// operate performs an admin operation, retrying on each broker in turn until it succeeds.
func (l *runner) operate(nodes []systems.Node, d scenarios.Deed, again []string) {
	system, ok := l.system.(systems.Operated)
	for turn := 0; ok && l.ctx.Err() == nil; turn++ {
		n, topic, verb := nodes[turn%len(nodes)], l.Plan.Workload.Topic, d.Do
		if d.Do == scenarios.Renew {
			verb = "delete"
		}
		var err error
		for _, channel := range d.Gone(again) {
			if err == nil {
				err = system.Operate(l.ctx, n, verb, topic, channel)
			}
			if d.Do == scenarios.Renew && errors.Is(err, systems.ErrRefused) { // already deleted by an earlier call whose response was lost
				err = nil
			}
		}
		for _, channel := range again {
			if err == nil {
				err = l.system.Create(l.ctx, n, topic, channel)
			}
		}
		if err == nil {
			l.post(func() { l.enqueue(run.Event{Kind: run.Operated}) })
			return
		}
		wait.Sleep(l.ctx, createEvery)
	}
}

func (l *runner) replace(others []systems.Node, old, spare systems.Node) {
	defer l.holdManyTopics(l.ctx)()
	if l.system.Replace(l.ctx, others, old, spare) == nil { // on failure, the state machine times out waiting for the join
		l.post(func() {
			l.retire(old)
			l.noteMember(spare)
			l.enqueue(run.Event{Kind: run.Joined, Process: spare.Name})
		})
	}
}
