package driver

import (
	"bytes"
	"cmp"
	"errors"
	"os"
	"slices"
	"time"

	"pestle/faults"
	"pestle/internal/wait"
	"pestle/run"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/catalog"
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

// cannotOperate returns why f, an operator procedure such as an upgrade, cannot be carried
// out, or "" if it can.
func (l *runner) cannotOperate(f faults.Fault) string {
	if faults.IsAdmin(f.Kind) {
		return l.cannotAdminister(f)
	}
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
	if !scenarios.Own(l.Plan.Target) {
		return l.cannotChangeRelease(f)
	}
	first := cmp.Or(l.Plan.Target.Program, host.OwnProgram())
	if !slices.ContainsFunc(l.Plan.Faults, func(o faults.Fault) bool {
		return o.Kind == faults.Upgrade && !sameProgram(first, cmp.Or(o.Program, host.OwnProgram()))
	}) {
		return "the brokers already run the new binary; start them with an older release by setting target.program"
	}
	return ""
}

// cannotChangeRelease returns why an upgrade of a third-party system to a named release would
// test nothing, or "" if the brokers run another release at some time.
func (l *runner) cannotChangeRelease(f faults.Fault) string {
	t := l.Plan.Target
	first, _ := systems.Installed(t.Kind, t.Version)
	if f.Version == "" || slices.ContainsFunc(l.Plan.Faults, func(o faults.Fault) bool {
		dir, _ := systems.Installed(t.Kind, o.Version)
		return o.Kind == faults.Upgrade && dir != first
	}) {
		return ""
	}
	return "the brokers already run release " + f.Version + "; start them with another release by setting target.version"
}

// sameProgram reports whether two files have the same content.
func sameProgram(a, b string) bool {
	x, errX := os.ReadFile(a)
	y, errY := os.ReadFile(b)
	return errX == nil && errY == nil && bytes.Equal(x, y)
}

// newestRelease returns the version that an upgrade starts if it names none. "" stands for the
// newest installed release.
func (l *runner) newestRelease() string {
	t := l.Plan.Target
	limiter, limited := l.system.(systems.UpgradeLimiter)
	if !limited || t.Version == "" {
		return ""
	}
	for _, version := range slices.Backward(systems.Versions(t.Kind)) {
		if version == t.Version || limiter.CanUpgrade(t.Version, version) {
			return version
		}
	}
	return t.Version
}

// useProgram makes a broker run the given binary of Pestle, or the given version of another
// system, from its next start.
func (l *runner) useProgram(broker, program string) error {
	t := l.Plan.Target
	if scenarios.Own(t) {
		t.Program = program
	} else {
		t.Version = cmp.Or(program, l.newestRelease())
	}
	l.cluster.started(broker, t.Version)
	host, ok := l.Host.(Upgrader)
	if !ok || !slices.ContainsFunc(l.Plan.Faults, func(f faults.Fault) bool { return f.Kind == faults.Upgrade }) {
		return nil
	}
	l.allowExitCodesOf(t)
	return host.UseTarget(broker, t)
}

// allowExitCodesOf accepts the codes with which a target's release exits after a graceful stop.
func (l *runner) allowExitCodesOf(t scenarios.Target) {
	system, _ := catalog.Open(t) // the plan's target has been opened before
	if stopper, ok := system.(systems.GracefulStopper); ok {
		l.graceful = slices.Compact(slices.Sorted(slices.Values(append(l.graceful, stopper.GracefulExitCodes()...))))
	}
}

// reconfigure asks each node of Pestle's own broker in turn for a cluster change, such as
// adding a broker, until one accepts it.
// It then waits until the change is complete. If that never happens, the
// run's state machine times out.
func (l *runner) reconfigure(nodes []systems.Node, ref int, c systems.Change) {
	system := l.system.(systems.Reconfigurable) // checked by cannotOperate
	accepted := false
	for turn := 0; l.ctx.Err() == nil; turn++ {
		if accepted && system.ChangeComplete(l.ctx, nodes, c) {
			l.post(func() {
				if c.Kind == target.RemoveNode || c.Kind == target.ReplaceNode {
					l.retire(c.Node)
				}
				l.enqueue(run.Event{Kind: run.Reconfigured, Ref: ref})
			})
			return
		}
		if n := nodes[turn%len(nodes)]; !accepted && n != c.New {
			ctx, cancel := wait.WithTimeout(l.ctx, answerWithin)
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
		wait.Sleep(l.ctx, changeEvery)
	}
}
