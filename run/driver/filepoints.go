package driver

import (
	"math"
	"slices"

	"pestle/faults"
	"pestle/internal/filepoint"
	"pestle/internal/gap"
	"pestle/internal/runclock"
	"pestle/run"
	"pestle/run/internal/sweep/fileops"
)

// This file holds a broker before a file operation until the faults that start there are in force.

// FileTracer is a Host that can run brokers under the tracer.
type FileTracer interface {
	// TraceFiles says whether a broker's next starts report their file operations.
	TraceFiles(broker string, traced bool)
	// RootPid is like Host.Pid, but returns the tracer of a traced broker.
	RootPid(process string) int
}

// filePoints is the state of a run that traces brokers.
type filePoints struct {
	watcher *fileops.Watcher // nil if no broker is traced
	gate    fileops.Gate
	arrived []*heldCall // the calls that the state machine has yet to see
	current *heldCall   // the call that it is handling
	held    []*heldCall // the calls that it has seen

	followsSyncs bool // see runner.followsSyncs
}

// heldCall is a file operation before which a broker waits.
type heldCall struct {
	fileops.Call
	answer   fileops.Answer
	awaited  []int // the faults that start at the call, and are not in force yet
	released chan struct{}
}

// cannotTrace returns why no fault can wait for a file operation, or "".
func (l *runner) cannotTrace() string {
	if _, traces := l.Host.(FileTracer); !traces || len(l.Plan.Target.Running) > 0 {
		return "file operations are seen only in brokers that Pestle starts with --world process"
	}
	if runclock.Active() {
		return "file operations are not seen in a run that skips idle time"
	}
	return ""
}

// listenToTracers prepares for traced brokers, if the plan needs them.
func (l *runner) listenToTracers() (err error) {
	l.files.followsSyncs = l.followsSyncs()
	if l.files.followsSyncs || slices.ContainsFunc(l.Plan.Faults, faults.Fault.AtFilePoint) && l.cannotTrace() == "" {
		l.files.watcher, err = fileops.Listen(l.Dir, l.answerCall)
	}
	return err
}

// traceNextStart says whether a broker that is about to start runs under the tracer.
func (l *runner) traceNextStart(broker string, traced bool) {
	switch {
	case l.files.followsSyncs && !traced:
		l.Host.(SyncTracer).TraceSyncs(broker)
	case l.files.watcher != nil:
		l.Host.(FileTracer).TraceFiles(broker, traced)
	}
}

// answerCall runs outside the main loop, and involves it only in a call that a fault waits for.
func (l *runner) answerCall(c fileops.Call) fileops.Answer {
	if !l.files.gate.Awaits(c) {
		return l.continueFailure(c)
	}
	held := &heldCall{Call: c, answer: fileops.Proceed, released: make(chan struct{})}
	l.post(func() { l.files.arrived = append(l.files.arrived, held) })
	select {
	case <-held.released:
	case <-l.ctx.Done():
		return fileops.Proceed
	}
	if held.answer == fileops.Proceed {
		return l.continueFailure(c)
	}
	return held.answer
}

// continueFailure answers a call at which no fault starts. It runs outside the main loop.
func (l *runner) continueFailure(c fileops.Call) fileops.Answer {
	answer := l.files.gate.Answer(c)
	if answer == fileops.Proceed {
		l.honourSync(c)
	}
	if answer != fileops.Proceed && c.OnMessages() {
		l.post(func() {
			for _, f := range l.activeFaults {
				if f.FailsCall() && f.Target == c.Broker {
					l.reportFailedCall(f, c)
				}
			}
		})
	}
	return answer
}

func (l *runner) reportFailedCall(f faults.Fault, c fileops.Call) {
	l.handleActuation(Actuation{Ref: f.Ref, On: []Link{{Process: f.Target}}, MetMessages: c.OnMessages(), At: math.MaxInt64})
}

// handleCalls passes the new calls to the state machine, and lets go of those whose faults are in force.
func (l *runner) handleCalls() {
	p := &l.files
	if p.watcher == nil {
		return
	}
	for _, c := range p.arrived {
		p.current = c
		p.held = append(p.held, c)
		if !c.Abandoned() { // or else a fault would hit the broker's next start
			l.enqueue(run.Event{Kind: run.Calling, Process: c.Broker, Text: c.Name()})
			l.stepMachine()
		}
	}
	p.arrived = nil
	p.gate.Await(l.machine.FilePoints())
	interest := p.gate.Interest()
	if interest == fileops.NoCalls && p.followsSyncs {
		interest = fileops.ExceptReads
	}
	p.watcher.Follow(interest)
	p.releaseCalls()
}

func (p *filePoints) releaseCalls() {
	var still []*heldCall
	for _, c := range p.held {
		if len(c.awaited) == 0 {
			close(c.released)
		} else {
			still = append(still, c)
		}
	}
	p.held = still
}

// holdFor keeps the current call from happening until stopHoldingFor is called for a fault.
func (p *filePoints) holdFor(ref int) { p.current.awaited = append(p.current.awaited, ref) }

func (p *filePoints) stopHoldingFor(ref int) {
	for _, c := range p.held {
		c.awaited = slices.DeleteFunc(c.awaited, func(other int) bool { return other == ref })
	}
}

// failCall injects a fault that makes the current call fail.
func (l *runner) failCall(f faults.Fault) {
	fault := filepoint.Error
	if f.Kind.Spec().Fails == faults.Writes {
		fault = filepoint.Fault(f.Kind)
	}
	c := l.files.current
	c.answer = l.files.gate.Fail(c.Call, fault)
	l.reportFailedCall(f, c.Call)
	l.handleActuation(Actuation{Ref: f.Ref, Edge: Imposed, Evidence: c.answer.Evidence()})
}

func (l *runner) healCalls(f faults.Fault) {
	l.files.gate.Heal(f.Target)
	l.handleActuation(Actuation{Ref: f.Ref, Edge: Lifted})
}

// gaps returns a gap if a broker could not be traced.
func (p *filePoints) gaps() []gap.Gap {
	if p.watcher == nil || p.watcher.Untraced() == nil {
		return nil
	}
	return []gap.Gap{gap.Skip(p.watcher.Untraced().Error())}
}

func (p *filePoints) close() error {
	if p.watcher == nil {
		return nil
	}
	return p.watcher.Close()
}
