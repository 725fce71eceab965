package driver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"pestle/history"
	"pestle/internal/runclock"
	"pestle/internal/setup"
	"pestle/internal/wait"
	"pestle/run"
	"pestle/systems"
)

// This file waits until the brokers of target.running are one cluster, and names those that keep any
// cluster from forming.

// standing is what one broker shows while its cluster forms.
type standing struct {
	name  string // as the user knows it
	login error  // from CheckConnection
	ready bool
	view  string // see systems.ClusterViewer
}

// formation holds the standing of each broker.
type formation []standing

// surveyFormation asks all brokers at once.
func (l *runner) surveyFormation(ctx context.Context, nodes []systems.Node) formation {
	ctx, cancel := wait.WithTimeout(ctx, 3*findWithin)
	defer cancel()
	f := make(formation, len(nodes))
	var all sync.WaitGroup
	for i, n := range nodes {
		all.Go(func() { f[i] = l.standingOf(ctx, n) })
	}
	all.Wait()
	return f
}

func (l *runner) standingOf(ctx context.Context, n systems.Node) standing {
	s := standing{name: n.Name}
	if running := l.Plan.Target.Running; len(running) > 0 {
		if service := running[n.Number-1].Service; service != "" {
			s.name = service
		}
		s.login = CheckConnection(ctx, l.Plan.Target, n)
	}
	if s.login != nil {
		return s
	}
	s.ready, _ = l.system.Ready(ctx, n)
	if viewer, can := l.system.(systems.ClusterViewer); can && len(l.nodes) > 1 {
		s.view = viewer.ViewCluster(ctx, n)
	}
	return s
}

// isSplit reports whether two brokers say that they belong to different clusters.
func (f formation) isSplit() bool {
	telling := slices.DeleteFunc(slices.Clone(f), func(s standing) bool { return s.view == "" })
	return slices.ContainsFunc(telling, func(s standing) bool { return s.view != telling[0].view })
}

func (f formation) isRejected() bool {
	return slices.ContainsFunc(f, func(s standing) bool { return Rejected(s.login) })
}

// awaited returns what is missing as the object of "waiting for", or "" if the cluster has formed.
func (f formation) awaited() string {
	var all, unready []string
	for _, s := range f {
		all = append(all, s.name)
		if !s.ready {
			unready = append(unready, s.name)
		}
	}
	switch {
	case f.isSplit():
		return strings.Join(all, ", ") + " to form one cluster"
	case len(unready) > 0:
		return strings.Join(unready, ", ") + " to become ready"
	}
	return ""
}

// describe returns an indented line for each broker, each after a line break.
func (f formation) describe() (lines string) {
	for _, s := range f {
		state := "is not ready"
		if failure, failed := errors.AsType[*systems.LoginError](s.login); failed {
			state = "cannot be reached: " + failure.Error()
		} else if s.ready {
			state = "is ready"
		}
		if s.view != "" {
			state += ", and " + s.view
		}
		lines += "\n  " + s.name + " " + state
	}
	return lines
}

// awaitRunning returns once the brokers of target.running are one cluster that lets Pestle in. If the host has
// only just started them, they get time for that.
func (l *runner) awaitRunning(ctx context.Context) error {
	nodes := l.nodes[:len(l.Plan.Target.Running)]
	var latest formation
	check := func(ctx context.Context) error {
		f := l.surveyFormation(ctx, nodes)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		latest = f
		l.announceWait(f.awaited())
		if f.awaited() == "" || f.isRejected() {
			return nil
		}
		return errNotReady
	}
	if err := l.runtime.AwaitBroker(ctx, check); err != nil {
		return err
	}
	if len(nodes) > 1 && latest.awaited() != "" && !latest.isRejected() {
		return l.formationError(latest)
	}
	for _, n := range nodes {
		if err := AwaitConnection(ctx, l.Plan.Target, n, loginWithin); err != nil {
			return l.explainSilence(n, err)
		}
	}
	if latest == nil && len(nodes) > 1 { // they should be running already
		_ = wait.Ready(ctx, wait.Limits{Within: findWithin}, check) // latest has the result
		if ctx.Err() == nil && latest.isSplit() {
			return l.formationError(latest)
		}
	}
	l.firstStart.awaited = ""
	return ctx.Err()
}

// explainSilence rewords an error of AwaitConnection for a broker that the run has started. Its exit would have
// ended the wait, so it is still running.
func (l *runner) explainSilence(n systems.Node, err error) error {
	failure, failed := errors.AsType[*systems.LoginError](err)
	if l.cluster.project == nil || !failed || failure.Rejected || failure.Advice != "" {
		return err
	}
	cause := fmt.Errorf("cannot reach %s at %s, although its container is running: %w%s", n.Name, n.TCP, failure, l.startupLog(n.Name))
	return setup.Error(setup.Target, cause, "It may still be starting, as on a busy machine. If its log shows that it is ready, check that it listens at that address.")
}

// announceWait reports what the run waits for before its first phase, or that it no longer waits.
func (l *runner) announceWait(awaited string) {
	l.firstStart.awaited = awaited
	if l.Progress != nil && awaited != "" {
		l.Progress(Progress{Progress: run.Progress{Phase: history.PhaseBoot, Waiting: awaited}, Elapsed: runclock.RealSince(l.began)})
	}
}

// formationError returns the setup error of brokers that have not become one cluster.
func (l *runner) formationError(f formation) error {
	cause := fmt.Sprintf("it waited in vain for %s%s", f.awaited(), f.describe())
	if first := slices.IndexFunc(f, func(s standing) bool { return !s.ready }); first >= 0 {
		cause += l.whyNotReady(l.nodes[first])
	}
	if !l.Plan.Target.ConfiguredElsewhere() {
		return l.setupError(cause)
	}
	advice := "Check what the brokers' logs say, and their addresses in target.running. On a busy machine, they may only have been too slow."
	if f.isSplit() {
		advice = "Check how the brokers find each other and what their logs say, and list only the members of one cluster in target.running."
	}
	return setup.Error(setup.Target, errors.New(cause), advice)
}

// whyNotReady returns indented lines with what a broker answers and has logged, each after a line break.
func (l *runner) whyNotReady(n systems.Node) string {
	ctx, cancel := wait.WithTimeout(l.ctx, findWithin)
	defer cancel()
	if why, failed := strings.CutPrefix(l.system.Version(ctx, n), "unknown: "); failed {
		return "\n  " + n.TCP + ": " + why + l.startupLog(n.Name)
	}
	return l.startupLog(n.Name)
}

// describeCluster is formation.describe for the brokers that have been started, or "" for a single one.
func (l *runner) describeCluster() string {
	members := l.members("")
	if len(members) < 2 {
		return ""
	}
	return l.surveyFormation(l.ctx, members).describe()
}
