package driver

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"

	"pestle/faults"
	"pestle/history"
	"pestle/run"
	"pestle/scenarios"
	"pestle/systems"
)

// carryOut does what the machine wants.
func (l *live) carryOut(e *run.Effect) {
	switch e.Kind {
	case run.Write:
		verify := e.Line.Ev == history.Phase && e.Line.What == history.PhaseVerify
		if verify {
			l.readBack()
			l.visit()
		}
		if e.Line.Ev == history.Note && e.Line.What == history.NoteAbsent {
			words, _ := l.Host.LastWords(e.Line.Target)
			e.Line.Text += "; its log ends: " + words
		}
		l.check(l.diary.note(e.Line))
		if verify {
			l.noteVanished()
		}
	case run.Start:
		l.start(e.Process)
	case run.Stop:
		l.signal(e.Process, syscall.SIGTERM)
	case run.Kill:
		l.signal(e.Process, syscall.SIGKILL)
	case run.Hush:
		l.check(l.Host.Tell(e.Process, "hush "+strconv.FormatInt(e.Until, 10)))
	case run.Drain:
		l.check(l.Host.Tell(e.Process, "drain"))
	case run.Impose:
		l.impose(e.Fault)
	case run.Lift:
		if e.Fault.Kind == faults.Pause {
			l.strike(e.Fault, syscall.SIGCONT, Lifted)
		} else {
			l.Host.Lift(e.Fault)
		}
	case run.Create:
		go l.create(l.members(""), e.Channels)
	case run.Operate:
		go l.operate(l.members(""), e.Deed, e.Channels)
	case run.Look:
		go l.survey(l.members(""), surveyWithin<<l.timeouts)
	case run.Replace:
		go l.replace(l.members(e.Process), l.node(e.Peer), l.node(e.Process))
	case run.Grant:
		l.grant(e.Until)
	case run.Done:
		l.over = true
		if e.Text != "" {
			l.check(errors.New(e.Text))
		}
	}
}

func (l *live) node(name string) systems.Node {
	for _, n := range l.nodes {
		if n.Name == name {
			return n
		}
	}
	return systems.Node{}
}

// members lists the brokers that were started, but for one.
func (l *live) members(not string) (list []systems.Node) {
	for _, n := range l.nodes {
		if l.lives[n.Name] > 0 && n.Name != not {
			list = append(list, n)
		}
	}
	return list
}

// start begins an incarnation. A client tells by its history that it works, and a
// broker is asked.
func (l *live) start(process string) {
	l.lives[process]++
	n := l.node(process)
	if n.Name == "" {
		l.inbox.open(process)
	}
	l.check(l.Host.Start(process))
	if n.Name != "" {
		l.probe(n)
		if l.lives[process] == 1 {
			go l.meter(process)
		}
	}
}

// signal sends a signal that is to end a process. That it has just ended by
// itself is no error: its exit is about to be reported.
func (l *live) signal(process string, s syscall.Signal) {
	l.noteSignal(process, s)
	go func() {
		if err := l.Host.Signal(process, s); err != nil && !errors.Is(err, os.ErrProcessDone) {
			l.later(func() { l.check(err) })
		}
	}()
}

// noteSignal remembers that a process is asked to stop.
func (l *live) noteSignal(process string, s syscall.Signal) {
	if s == syscall.SIGTERM {
		l.stopping[process] = true
	}
}

// signalOf returns the signal that begins a fault of the kind. Others are the
// host's affair.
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

// cannot says why the host cannot carry a fault out, or "".
func (l *live) cannot(f faults.Fault) string {
	if _, own := signalOf(f.Kind); own {
		return ""
	}
	return l.Host.Can(f)
}

// impose begins a fault. What the harness writes from now on waits until it is
// known whether the fault had changed something before.
func (l *live) impose(f faults.Fault) {
	l.hurting[f.Ref] = f
	l.diary.expect(f.Ref)
	if s, own := signalOf(f.Kind); own {
		l.strike(f, s, Imposed)
	} else {
		l.Host.Impose(f)
	}
}

// strike sends the signal that begins or ends a fault. A process that ends shows
// it by its exit, one that stands still by the host's word.
func (l *live) strike(f faults.Fault, s syscall.Signal, edge Edge) {
	l.noteSignal(f.Target, s)
	go func() {
		a := Actuation{Ref: f.Ref, Edge: edge, Err: l.Host.Signal(f.Target, s)}
		l.later(func() {
			if a.Err == nil && s == syscall.SIGSTOP {
				a.Evidence = "stopped"
				l.actuated(Actuation{Ref: f.Ref, On: []Link{{Process: f.Target}}, At: math.MaxInt64})
			}
			l.actuated(a)
		})
	}()
}

// actuated takes what the host says of a fault.
func (l *live) actuated(a Actuation) {
	f, hurts := l.hurting[a.Ref]
	switch {
	case !hurts: // its process ended before the answer came
	case errors.Is(a.Err, os.ErrProcessDone) && a.Edge == Imposed:
		l.released(a.Ref)
		l.inform(run.Event{Kind: run.Missed, Ref: a.Ref})
	case a.Err != nil && !errors.Is(a.Err, os.ErrProcessDone):
		l.check(a.Err)
	case a.Edge == Looked:
		for _, on := range a.On {
			l.inform(run.Event{Kind: run.Touched, Ref: a.Ref, Process: on.Process, Peer: on.Peer, At: l.diary.open[a.Ref]})
		}
		l.diary.settle(a.Ref, a.At)
	case a.Edge == Imposed:
		l.inform(run.Event{Kind: run.Imposed, Ref: a.Ref, Text: a.Evidence})
		if spec, _ := faults.Find(f.Kind); spec.MaxFor == 0 {
			l.released(a.Ref)
		}
	default:
		l.released(a.Ref)
		l.inform(run.Event{Kind: run.Lifted, Ref: a.Ref, Text: a.Evidence})
	}
}

// released notes that a fault changes nothing any more.
func (l *live) released(ref int) {
	delete(l.hurting, ref)
	l.diary.settle(ref, math.MaxInt64)
}

// exited takes the end of an incarnation.
func (l *live) exited(e Exit) {
	if e.Err != nil {
		l.check(fmt.Errorf("run %s: %w", e.Process, e.Err))
		return
	}
	broker := l.node(e.Process).Name != ""
	if !broker {
		l.check(l.inbox.close(e.Process, l.observe))
	}
	if stopProbing := l.probing[e.Process]; stopProbing != nil {
		stopProbing()
	}
	words, crash := l.Host.LastWords(e.Process)
	end := endOf(e, crash)
	if end == run.ByItself && broker && l.stopping[e.Process] && slices.Contains(l.graceful, e.Code) {
		end = run.InOrder
	}
	delete(l.stopping, e.Process)
	for ref, f := range l.hurting { // one of them at most ends a process
		if spec, _ := faults.Find(f.Kind); f.Target != e.Process || !spec.Ends {
			continue
		}
		if end == run.Killed && f.Kind != faults.Stop || end == run.InOrder && f.Kind == faults.Stop {
			l.inform(run.Event{Kind: run.Touched, Ref: ref, Process: e.Process, At: l.diary.open[ref]})
		}
		if f.Kind == faults.Wipe {
			l.check(l.Host.LoseData(e.Process))
		}
		l.released(ref)
	}
	text := e.How
	if end == run.ByItself || end == run.Crashed {
		text += "; its log ends: " + words
	}
	l.inform(run.Event{Kind: run.Exited, Process: e.Process, End: end, Text: text})
}

// endOf tells how an incarnation has ended. Only its log tells a Go program that
// panicked from one that gave up: both have an exit code.
func endOf(e Exit, crash bool) run.End {
	switch {
	case e.Signal == syscall.SIGKILL:
		return run.Killed
	case e.Signal == syscall.SIGTERM, e.Signal == 0 && (e.Code == 0 || e.Code == 128+int(syscall.SIGTERM)): // the last is a JVM's way
		return run.InOrder
	case e.Signal != 0, crash:
		return run.Crashed
	}
	return run.ByItself
}

// create has the topic and its channels made, by whichever broker does it: a
// cluster that is electing refuses what it does a moment later.
func (l *live) create(nodes []systems.Node, channels []string) {
	version := l.system.Version(l.ctx, nodes[0])
	for _, channel := range append([]string{""}, channels...) {
		for turn := 0; l.ctx.Err() == nil; turn++ {
			err := l.system.Create(l.ctx, nodes[turn%len(nodes)], l.Plan.Workload.Topic, channel)
			if err == nil {
				break
			}
			if errors.Is(err, systems.ErrRefused) {
				l.later(func() { l.inform(run.Event{Kind: run.Created, Text: err.Error()}) })
				return
			}
			time.Sleep(createEvery)
		}
		if inventory, ok := l.system.(systems.Inventory); ok {
			go l.sight(inventory, nodes, channel)
		}
	}
	created := run.Event{Kind: run.Created}
	l.moveIn.Do(func() { created.For = l.settle(nodes) })
	l.later(func() { l.version = version; l.inform(created) })
}

// operate has an operator's deed done, by whichever broker does it.
func (l *live) operate(nodes []systems.Node, d scenarios.Deed, again []string) {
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
			if d.Do == scenarios.Renew && errors.Is(err, systems.ErrRefused) { // it is gone: an unanswered call did it
				err = nil
			}
		}
		for _, channel := range again {
			if err == nil {
				err = l.system.Create(l.ctx, n, topic, channel)
			}
		}
		if err == nil {
			l.later(func() { l.inform(run.Event{Kind: run.Operated}) })
			return
		}
		time.Sleep(createEvery)
	}
}

// survey asks the target how it is. When the time runs out before anybody has said who leads,
// the next one gets twice as much: else no fault would hit the leader on a busy machine.
func (l *live) survey(nodes []systems.Node, within time.Duration) {
	ctx, cancel := context.WithTimeout(l.ctx, within)
	defer cancel()
	end, _ := ctx.Deadline()
	s := l.system.Survey(ctx, nodes, l.Plan.Workload.Topic)
	timedOut := s.Leader == "" && !time.Now().Before(end)
	l.later(func() {
		if l.timeouts = min(l.timeouts+1, surveyDoublings); !timedOut {
			l.timeouts = 0
		}
		l.inform(run.Event{Kind: run.Surveyed, Survey: s})
	})
}

func (l *live) replace(others []systems.Node, gone, come systems.Node) {
	if l.system.Replace(l.ctx, others, gone, come) == nil { // else the machine sees that it does not join
		l.later(func() {
			l.replaced = append(l.replaced, gone)
			l.inform(run.Event{Kind: run.Joined, Process: come.Name})
		})
	}
}
