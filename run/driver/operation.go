package driver

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"time"

	"pestle/faults"
	"pestle/run"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/target"
)

const (
	changeEvery  = 50 * time.Millisecond // pause between retries of a cluster change, such as adding a broker, and between polls of its progress
	answerWithin = 3 * time.Second       // timeout of one request for a cluster change
)

// Upgrader is a Host that can restart a broker with another binary or release. Faults of
// the kind "upgrade" need it.
type Upgrader interface {
	// OwnProgram returns the path of the Pestle binary that brokers run by default.
	OwnProgram() string

	// UseTarget sets the binary and configuration with which the broker is restarted from
	// now on.
	UseTarget(broker string, t scenarios.Target) error
}

// checkPrograms returns an error if the plan upgrades to a program that cannot be executed.
func (l *runner) checkPrograms() error {
	for _, f := range l.Plan.Faults {
		if f.Program == "" {
			continue
		}
		if _, err := exec.LookPath(f.Program); err != nil {
			return fmt.Errorf("find the binary that fault %d (%s) starts: %w: %w", f.Ref, f.Kind, systems.ErrMissing, err)
		}
	}
	return nil
}

// cannotOperate returns why f, an operator procedure such as an upgrade, cannot be carried
// out, or "" if it can.
func (l *runner) cannotOperate(f faults.Fault) string {
	_, reconfigurable := l.system.(systems.Reconfigurable)
	if !reconfigurable && (f.Kind == faults.Add || f.Kind == faults.Remove || f.First != "" || f.Then == faults.ThenFinalize) {
		return "Pestle's adapter for " + l.Plan.Target.Kind + " cannot change a running cluster"
	}
	if f.Kind != faults.Upgrade {
		return ""
	}
	host, ok := l.Host.(Upgrader)
	if !ok {
		return "the selected --world cannot start a broker with another binary"
	}
	first := cmp.Or(l.Plan.Target.Program, host.OwnProgram())
	if !slices.ContainsFunc(l.Plan.Faults, func(o faults.Fault) bool {
		return o.Kind == faults.Upgrade && !sameProgram(first, cmp.Or(o.Program, host.OwnProgram()))
	}) {
		return "the brokers already run the new binary; start them with an older release by setting target.program"
	}
	return ""
}

// sameProgram reports whether two files have the same content.
func sameProgram(a, b string) bool {
	x, errX := os.ReadFile(a)
	y, errY := os.ReadFile(b)
	return errX == nil && errY == nil && bytes.Equal(x, y)
}

// useProgram makes a broker run the given program from its next start.
func (l *runner) useProgram(broker, program string) error {
	host, ok := l.Host.(Upgrader)
	if !ok || !slices.ContainsFunc(l.Plan.Faults, func(f faults.Fault) bool { return f.Kind == faults.Upgrade }) {
		return nil
	}
	t := l.Plan.Target
	t.Program = program
	return host.UseTarget(broker, t)
}

// reconfigure asks each node in turn for a cluster change, such as adding a broker, until
// one accepts it. It then waits until the change is complete. If that never happens, the
// run's state machine times out.
func (l *runner) reconfigure(nodes []systems.Node, ref int, c systems.Change) {
	system := l.system.(systems.Reconfigurable) // checked by cannotOperate
	accepted := false
	for turn := 0; l.ctx.Err() == nil; turn++ {
		if accepted && system.ChangeComplete(l.ctx, nodes, c) {
			l.post(func() {
				if c.Kind == target.RemoveNode || c.Kind == target.ReplaceNode {
					l.replaced = append(l.replaced, c.Node)
				}
				l.enqueue(run.Event{Kind: run.Reconfigured, Ref: ref})
			})
			return
		}
		if n := nodes[turn%len(nodes)]; !accepted && n != c.New {
			ctx, cancel := context.WithTimeout(l.ctx, answerWithin)
			err := system.RequestChange(ctx, n, c)
			cancel()
			if errors.Is(err, systems.ErrUnsupported) {
				l.post(func() { l.enqueue(run.Event{Kind: run.Reconfigured, Ref: ref, Text: err.Error()}) })
				return
			}
			if accepted = err == nil; accepted {
				l.post(func() { l.enqueue(run.Event{Kind: run.Accepted, Ref: ref}) })
				continue
			}
		}
		time.Sleep(changeEvery)
	}
}
