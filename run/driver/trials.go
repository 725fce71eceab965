package driver

import (
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"pestle/history"
	"pestle/run/internal/steps"
	"pestle/run/internal/tracer"
	"pestle/run/internal/trials"
	"pestle/scenarios"
	"pestle/systems"
)

// This file carries out the commands of package trials, and writes what the tracer reports to
// the history.

// tracing is the driver's side of the instances' tracers. Only the main loop uses its fields.
type tracing struct {
	watcher *steps.Watcher    // nil unless the plan has standard faults
	names   map[string]string // the names of the steps, by key
	armings int               // counts the commands that arm or release a step, so that a late hit is ignored
	held    string            // the instance with a held thread that no other thread has overtaken, or ""
}

// Traced returns the command line that starts an instance under a tracer, or nil if it needs none.
func (l Layout) Traced(p scenarios.Process, at Site, args []string) []string {
	if l.Plan.Standard == nil || p.Store {
		return nil
	}
	return steps.Command(at.Program, at.Dir, p.Name, p.Service, args)
}

// traced returns an instance's command, under a tracer if the plan has standard faults.
func (l Layout) traced(p scenarios.Process, at Site, c systems.Command) systems.Command {
	if args := l.Traced(p, at, c.Args); args != nil {
		c.Args = args
		if c.User != nil {
			c.Env, c.User = append(c.Env, tracer.AsUser(*c.User)), nil
		}
	}
	return c
}

// startTracing begins to listen to the tracers, which the instances are started under.
func (l *runner) startTracing() (err error) {
	if l.Plan.Standard == nil {
		return nil
	}
	note := func(e history.Event) { l.post(func() { l.noteApplication(e) }) }
	l.tracing.watcher, err = steps.Listen(steps.Config{
		Dir: l.Dir, NameOf: l.nameOfPeer,
		FindIDs: func(data []byte) (ids []string) {
			for _, id := range l.Plan.Workload.Application.Input.FindIDs(data) {
				ids = append(ids, id.String())
			}
			return ids
		},
		Handled: func(instance, id string) { note(history.Event{What: history.NoteAppHandled, Target: instance, ID: id}) },
		Untraced: func(instance, why string) {
			note(history.Event{What: history.NoteAppUntraced, Target: instance, Text: why})
		},
	})
	if err != nil {
		return fmt.Errorf("listen to the application's tracers: %w", err)
	}
	return nil
}

func (t *tracing) close() error {
	if t.watcher == nil {
		return nil
	}
	return t.watcher.Close()
}

// nameOfPeer returns the name of the run's process at an address, or "". All brokers share a
// name, because a step must stay the same when a client moves to another one.
func (l *runner) nameOfPeer(address string) string {
	if at, err := netip.ParseAddrPort(address); err == nil && l.project() != nil {
		process, service := l.project().ProcessAt(at.Addr())
		if l.node(process).Name != "" {
			return brokerTitle(l.Plan.Target)
		}
		return service
	}
	for _, n := range l.nodes {
		if address == n.TCP || address == n.HTTP {
			return brokerTitle(l.Plan.Target)
		}
	}
	return l.processAt(address)
}

// brokerTitle returns a system's name as its description spells it, or else "the broker".
func brokerTitle(t scenarios.Target) string {
	kind, _ := t.Describe() // the plan is valid
	for _, word := range strings.Fields(kind.About) {
		if word = strings.Trim(word, ",:"); strings.EqualFold(word, kind.Name) && !kind.Own {
			return word
		}
	}
	return "the broker"
}

// instruct carries out a command for a producer or the tracer.
func (l *runner) instruct(c *trials.Command) {
	switch t := &l.tracing; c.Kind {
	case trials.Send:
		l.check(l.Host.Tell(c.Name, "send "+strconv.Itoa(c.Count)))
	case trials.BeginSample:
		t.watcher.BeginSample()
	case trials.EndSample:
		t.watcher.EndSample(c.Name)
	case trials.Learn:
		l.noteSteps(t.watcher.Learn())
	case trials.Expect:
		t.watcher.Expect(c.Name)
	case trials.Arm:
		l.arm(c.Name)
	case trials.Pass:
		t.watcher.Pass()
	case trials.Release:
		t.armings++
		t.held = ""
		t.watcher.Release()
	case trials.KillProcess:
		if err := t.watcher.KillProcess(); err == nil { // otherwise the trial is reported as missed
			l.noteApplication(history.Event{What: history.NoteAppChildKilled})
		}
	}
}

func (l *runner) noteSteps(list []steps.Step) {
	l.tracing.names = map[string]string{}
	for i, s := range list {
		l.tracing.names[s.Key] = s.Name
		e := history.Event{What: history.NoteAppStep, Try: i + 1, Target: s.Service, Pos: s.Key, Text: s.Name, Peer: s.Sample}
		if s.Child {
			e.Held = 1
		}
		if s.ByPosition {
			e.Size = 1
		}
		l.noteApplication(e)
	}
	l.noteApplication(history.Event{What: history.NoteAppLearned, Size: len(list)})
}

func (l *runner) arm(key string) {
	t := &l.tracing
	t.armings++
	arming := t.armings
	t.watcher.Arm(key, func(hit steps.Hit) {
		l.post(func() {
			if arming == t.armings {
				t.held = hit.Instance
				l.noteApplication(history.Event{What: history.NoteAppHeld, Target: hit.Instance, ID: hit.Input, Pos: key, Text: t.names[key]})
			}
		})
	})
}

// noteOvertaking records once that other threads have written while one is held.
func (l *runner) noteOvertaking() {
	if t := &l.tracing; t.held != "" && t.watcher.OthersWrote() {
		l.noteApplication(history.Event{What: history.NoteAppOvertaken, Target: t.held})
		t.held = ""
	}
}
