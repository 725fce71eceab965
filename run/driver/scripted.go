package driver

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"pestle/internal/processgroup"
	"pestle/internal/rundir"
	"pestle/run"
	"pestle/systems"
	"pestle/systems/described"
	"pestle/systems/external"
	"pestle/systems/target"
)

// This file supervises a system that the user has described in a file (systems.Scripted).
// Mistakes in that file or its client end the run as errors, and never become violations.

// scriptedRun is the state of a run of a systems.Scripted.
type scriptedRun struct {
	systems.Scripted
	log      *processgroup.Log
	started  map[string]time.Time // when each node was first started
	wasReady map[string]bool      // nodes that have been ready at least once
}

// startScripted starts the admin program of a systems.Scripted. It does nothing for another system.
func (l *runner) startScripted(ctx context.Context) error {
	system, ok := l.system.(systems.Scripted)
	if !ok {
		return nil
	}
	log, err := processgroup.OpenLog(l.logOfScripted("admin"), l.Secrets)
	if err != nil {
		return fmt.Errorf("create the log of the client program: %w", err)
	}
	l.scripted = &scriptedRun{Scripted: system, log: log, started: map[string]time.Time{}, wasReady: map[string]bool{}}
	if named, ok := system.(*described.System); ok {
		named.NameConsumers(l.consumersByChannel())
	}
	started, err := system.StartAdmin(ctx, l.nodes, l.Plan.Workload.Topic, log.Input)
	if err == nil {
		l.system = started
	}
	return err
}

func (l *runner) consumersByChannel() map[string][]string {
	names := map[string][]string{}
	for _, c := range l.Plan.Workload.Consumers {
		names[c.Channel] = append(names[c.Channel], c.Name)
	}
	return names
}

func (l *runner) logOfScripted(name string) string {
	return filepath.Join(l.Dir, rundir.LogsDir, name+".log")
}

// stopAdmin ends the admin program, if there is one, before the nodes' final stop. A node may
// wait for the program's connections to close.
func (l *runner) stopAdmin() {
	if l.scripted != nil {
		l.scripted.StopAdmin()
	}
}

// stop ends the admin program. s may be nil.
func (s *scriptedRun) stop() {
	if s != nil {
		s.StopAdmin()
		_ = s.log.Close() // the log is only for people
	}
}

// checkScripted returns an error if the admin program has failed, or if a node's first start
// has. It runs before the state machine sees the pending events, so that the machine does not
// record such a start as a failure of the system.
func (l *runner) checkScripted() error {
	s := l.scripted
	if s == nil {
		return nil
	}
	if err := s.AdminErr(); err != nil || len(l.Plan.Target.Running) > 0 {
		return err
	}
	for _, ev := range l.pending {
		switch n := l.node(ev.Process); {
		case n.Name == "" || s.wasReady[n.Name]:
		case ev.Kind == run.Ready:
			s.wasReady[n.Name] = true
		case ev.Kind == run.Exited:
			how, _, _ := strings.Cut(ev.Text, ";")
			return l.firstStartError(n, described.ExitedEarly(how))
		}
	}
	within := time.Duration(l.Plan.Target.Description.StartWithin)
	for _, n := range l.nodes {
		switch {
		case l.incarnations[n.Name] == 0 || s.wasReady[n.Name]:
		case s.started[n.Name].IsZero():
			s.started[n.Name] = time.Now()
		case time.Since(s.started[n.Name]) > within:
			return l.firstStartError(n, fmt.Sprintf("did not become ready within %v (start_within): %s", within, s.NotReady(n)))
		}
	}
	return nil
}

func (l *runner) firstStartError(n systems.Node, problem string) error {
	text := fmt.Sprintf("%s: %s %s", target.SetupFailure, n.Name, problem)
	if c, err := l.system.Command(n, systems.Site{Program: "pestle", Dir: l.Dir, Nodes: l.nodes}); err == nil {
		text += "\n  the command: " + external.CommandLine(c.Args)
	}
	return errors.New(text + described.LogEnd(l.logOfScripted(n.Name)))
}
