package driver

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"

	"pestle/faults"
	"pestle/scenarios"
)

// This file prepares and starts the processes of an application.

// startup is the state of an application's first start.
type startup struct {
	ctx      context.Context // done when the user interrupts the run
	prepared bool            // application.prepare has run
}

// instance returns the application's process with the given name, or the zero value.
func (l *runner) instance(name string) scenarios.Process {
	for _, p := range scenarios.Cast(l.Plan) {
		if p.Name == name && p.Role == faults.Application {
			return p
		}
	}
	return scenarios.Process{}
}

// processAt returns the user's name for the process that listens at host:port, such as db, or "".
// For application.command, it is "the application".
func (l *runner) processAt(address string) string {
	placer, places := l.Host.(Placer)
	host, port, err := net.SplitHostPort(address)
	if !places || err != nil {
		return ""
	}
	ip := net.ParseIP(host)
	for _, p := range scenarios.Cast(l.Plan) {
		ownHost, ownPort, _ := net.SplitHostPort(placer.Place(p.Name).Address) // empty for other roles
		if p.Role == faults.Application && port == ownPort && (ip.IsLoopback() || ip.Equal(net.ParseIP(ownHost))) {
			return cmp.Or(p.Service, "the application")
		}
	}
	return ""
}

// beginStartup empties the application's store now, unless the run has to start that store first.
func (l *runner) beginStartup(ctx context.Context) error {
	l.startup.ctx = ctx
	if slices.ContainsFunc(l.Plan.Workload.Application.Processes, func(s scenarios.Service) bool { return s.Store }) {
		return nil
	}
	return l.emptyStore(ctx)
}

// emptyStore runs application.prepare, and makes sure that there are no effects yet.
func (l *runner) emptyStore(ctx context.Context) error {
	a := l.Plan.Workload.Application
	l.startup.prepared = true
	if len(a.Prepare) > 0 {
		if _, err := l.outputOf(ctx, a.Prepare, prepareWithin); err != nil {
			return fmt.Errorf("application.prepare: %w", err)
		}
	}
	if len(a.List) > 0 {
		// Every run uses the same ids, so an old effect would hide a loss. The command may
		// fail here, because the application has not created its store yet.
		if old, _ := l.list(ctx); len(bytes.TrimSpace(old)) > 0 {
			first, _, _ := bytes.Cut(bytes.TrimSpace(old), []byte("\n"))
			return fmt.Errorf("application.effects.command printed %.100q before the application was started; it must print only effects, so keep the store in {data}, or empty it with application.prepare", first)
		}
	}
	return nil
}

// prepareInstance runs the commands that precede an instance's first start, and reports whether
// the instance may start. It blocks the run, which is harmless because no input has been sent.
func (l *runner) prepareInstance(name string) bool {
	p, ctx := l.instance(name), l.startup.ctx
	if l.incarnations[name] > 1 || l.failed != nil {
		return l.failed == nil
	}
	var err error
	if !p.Store && !l.startup.prepared {
		l.whileTicking(func() { err = l.emptyStore(ctx) })
	}
	if s := l.scope(p); err == nil && len(s.service.Prepare) > 0 {
		l.whileTicking(func() {
			if _, err = l.runToEnd(ctx, name, s.command(s.service.Prepare), prepareWithin); err != nil {
				err = fmt.Errorf("prepare the process %s: %w", p.Service, err)
			}
		})
	}
	if ctx.Err() == nil { // an interruption is no error
		l.check(err)
	}
	return err == nil
}
