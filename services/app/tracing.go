package app

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"pestle/faults"
	"pestle/faults/tracer"
	"pestle/internal/appnote"
	"pestle/internal/processgroup"
	"pestle/internal/runclock"
	"pestle/services"
	"pestle/services/internal/steps"
	"pestle/services/trials"
	"pestle/workload"
)

// This file carries out the commands of package trials, and writes what the tracer reports to
// the history.

// tracing is the harness's side of the instances' tracers. Only the main loop uses its fields.
type tracing struct {
	watcher *steps.Watcher    // nil unless the plan has standard faults
	names   map[string]string // the names of the steps, by key
	armings int               // counts the commands that arm or release a step, so that a late hit is ignored
	held    string            // the instance with a held thread that no other thread has overtaken, or ""

	seenConnected []uint64 // the sockets of a held instance, of which one was last seen to be connected to a broker

	malformed uint64        // the number of malformed inputs that have been requested
	requested atomic.Uint64 // the number of inputs that the producers were asked for; the watcher reads it
}

// Traced returns the command line that starts an instance under a tracer, or nil if it needs none.
// Of the site, it uses only Program and Dir.
func Traced(plan services.Plan, site Site, p faults.Process, args []string) []string {
	if p.Store && runclock.Active() { // the launcher makes the times of its files follow the clock
		return append([]string{site.Program, "workload", "trace", "--clock-only", "--"}, args...)
	}
	if plan.Standard == nil || p.Store {
		return nil
	}
	return steps.Command(site.Program, site.Dir, p.Name, p.Service, args)
}

// underTracer returns an instance's command, under a tracer if the plan has standard faults.
func underTracer(plan services.Plan, site Site, p faults.Process, c processgroup.Invocation) processgroup.Invocation {
	args := Traced(plan, site, p, c.Args)
	if args == nil {
		return c
	}
	c.Args = args
	if c.User != nil { // the tracer changes the user itself
		c.Env = append(c.Env, tracer.AsUser(*c.User))
		c.User = nil
	}
	return c
}

// startTracing begins to listen to the tracers, which the instances are started under.
func (a *App) startTracing() (err error) {
	if a.Plan.Standard == nil {
		return nil
	}
	note := func(n appnote.Note) { a.post(a.background, func() { a.note(n) }) }
	a.tracing.watcher, err = steps.Listen(steps.Config{
		Dir: a.Site.Dir, NameOf: a.nameOfPeer, Note: note,
		FindIDs:  func(data []byte) []string { return sentIDs(a.spec.Input, data, a.tracing.requested.Load()) },
		Handled:  func(instance, id string) { note(appnote.Handled{Instance: instance, Input: id}) },
		Untraced: func(instance, why string) { note(appnote.Untraced{Instance: instance, Why: why}) },
	})
	if err != nil {
		return fmt.Errorf("listen to the application's tracers: %w", err)
	}
	return nil
}

// sentIDs returns the ids in traced data, of which at most the given number have been requested. In
// binary data, a byte that follows an id can look like one more digit.
func sentIDs(input workload.Input, data []byte, requested uint64) (ids []string) {
	const base = 10
	highest := requested + 1 // a producer adds one input of its own for the drain
	isText := input.IDForm != workload.IDUUID && input.IDForm != workload.IDInteger
	for _, id := range input.FindIDs(data) {
		for isText && id.Counter > highest {
			id.Counter /= base
		}
		if id.Counter > 0 {
			ids = append(ids, id.String())
		}
	}
	return ids
}

// nameOfPeer returns the name of the run's process at an address, or "". All brokers share a
// name, because a step must stay the same when a client moves to another one.
func (a *App) nameOfPeer(address string) string {
	process, name := a.Runtime.PeerAt(address)
	isBroker := slices.ContainsFunc(a.Site.Nodes, func(n Node) bool {
		return n.Name == process || n.TCP == address || n.HTTP == address
	})
	if isBroker {
		return a.Plan.Target.Title
	}
	return name
}

// Instruct carries out a command for a producer or the tracer.
func (a *App) Instruct(c *trials.Command) {
	t := &a.tracing
	switch c.Kind {
	case trials.Send:
		t.requested.Add(uint64(c.Count))
		a.Loop.Check(a.Host.Tell(c.Name, "send "+strconv.Itoa(c.Count)))
	case trials.SendTwice:
		t.requested.Add(1)
		a.Loop.Check(a.Host.Tell(c.Name, "twice"))
	case trials.SendFirstCopy:
		t.requested.Add(1)
		a.Loop.Check(a.Host.Tell(c.Name, "first-copy"))
	case trials.SendSecondCopy:
		a.Loop.Check(a.Host.Tell(c.Name, "second-copy"))
	case trials.SkipIDs:
		t.requested.Add(uint64(c.Count))
		a.Loop.Check(a.Host.Tell(c.Name, "skip "+strconv.Itoa(c.Count)))
	case trials.SendMalformed:
		t.malformed++
		t.watcher.CountReads(a.spec.Input.MalformedMarks(workload.Malformed(c.Count), t.malformed))
		a.Loop.Check(a.Host.Tell(c.Name, "malformed "+strconv.Itoa(c.Count)))
	case trials.ResumeInputs:
		a.resumeInputs()
	case trials.ExpectNothing:
		a.reading.ledger.GiveUp()
	case trials.Assess:
		a.noteOutlook()
	case trials.InspectHold:
		a.inspectHold()
	case trials.TestViews:
		a.testViews(c.Name)
	case trials.ReadInvariant:
		a.readInvariant()
	case trials.ReportOverdue:
		a.noteOverdue(strings.Fields(c.Name))
	case trials.ReportAbsent:
		a.reading.ledger.ReportAbsent(time.Now())
	case trials.WatchDeadLetters:
		a.watchDeadLetters()
	case trials.IgnoreDeadLetters:
		a.reading.watch = deadLetterWatch{}
	case trials.BeginSample:
		t.watcher.BeginSample()
	case trials.EndSample:
		t.watcher.EndSample(c.Name)
	case trials.Learn:
		a.noteSteps(t.watcher.Learn())
	case trials.Expect:
		t.watcher.Expect(c.Name)
	case trials.Arm:
		t.watcher.Arm(c.Name, a.awaitHit(c.Name))
	case trials.ArmAfter:
		t.watcher.ArmAfter(c.Name, c.Count, a.awaitHit(c.Name))
	case trials.Poison:
		t.held = ""
		t.watcher.Poison(tracer.Fault(c.Fault))
	case trials.FailCall:
		t.held = ""
		t.watcher.FailHeld(impairment(c), c.Count, a.awaitHit(""))
	case trials.FailPeer:
		t.watcher.FailPeer(c.Name, impairment(c))
	case trials.Restore:
		t.watcher.Restore()
		a.reading.fresh.expire()
	case trials.EndFailure:
		t.watcher.EndFailure()
	case trials.Pass:
		t.watcher.Pass()
		a.reading.fresh.expire()
	case trials.Release:
		t.armings++
		t.held = ""
		t.watcher.Release()
		a.reading.fresh.expire()
	case trials.SetPace:
		a.clock.exactTime = time.Duration(c.Length)
	case trials.AllowCoarse, trials.KeepExact:
		a.allowCoarse(c.Kind == trials.AllowCoarse)
	case trials.ReadLazily:
		a.reading.lazy = true
	case trials.ReadPromptly:
		a.reading.lazy = false
		a.stirReading("")
	case trials.ReadIfChanged:
		a.demandReading(unlessFresh)
	case trials.ReadNow:
		a.demandReading(inAnyCase)
	case trials.CutWait:
		a.noteCutWait(c)
	case trials.KillProcess:
		if err := t.watcher.KillProcess(); err == nil { // otherwise the trial is reported as missed
			a.note(appnote.ChildKilled{})
		}
	}
}

func (a *App) noteSteps(list []steps.Step) {
	a.tracing.names = map[string]string{}
	for i, s := range list {
		a.tracing.names[s.Key] = s.Name
		a.note(stepNote(i+1, s, a.Runtime))
	}
	for _, peer := range a.tracing.watcher.Peers() {
		a.note(peer)
	}
	a.note(appnote.Learned{Steps: len(list)})
}

func stepNote(number int, s steps.Step, runtime Runtime) appnote.Step {
	return appnote.Step{
		Number: number, Service: s.Service, Key: s.Key, Name: s.Name,
		Sample: runtime.Quoted(s.Sample), Child: s.Child, ByPosition: s.ByPosition, Continues: s.Continues, SameCall: s.SameCall, Medium: s.Medium,
	}
}

func impairment(c *trials.Command) steps.Impairment {
	return steps.Impairment{Fault: tracer.Fault(c.Fault), Longest: time.Duration(c.Length), InTime: time.Duration(c.Within)}
}

// awaitHit returns the function that notes a hold before the step with a key, or on an error path.
func (a *App) awaitHit(key string) func(steps.Hit) {
	t := &a.tracing
	t.armings++
	arming := t.armings
	return func(hit steps.Hit) {
		a.post(a.background, func() {
			if arming == t.armings {
				t.held = hit.Instance
				a.note(appnote.Held{Instance: hit.Instance, Input: hit.Input, StepKey: key, StepName: cmp.Or(hit.Name, t.names[key])})
			}
		})
	}
}

// noteOvertaking records once that other threads have written while one is held.
func (a *App) noteOvertaking() {
	t := &a.tracing
	if t.held != "" && t.watcher.OthersWrote() {
		a.note(appnote.Overtaken{Instance: t.held})
		t.held = ""
	}
}
