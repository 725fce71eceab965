package compose

import (
	"cmp"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/docker/docker/client"
	"github.com/hashicorp/yamux"

	"pestle/compose/internal/holder"
	"pestle/faults"
	"pestle/faults/agent"
	"pestle/internal/runclock"
	"pestle/internal/rundir"
	"pestle/internal/secret"
	"pestle/run/driver"
	"pestle/scenarios"
	"pestle/services/learn"
)

// This file is the harness in its container.

// InsideCommand is the hidden subcommand of Pestle that calls Inside.
const InsideCommand = "in-container"

// The tasks of InsideCommand, besides the name of a client.
const (
	harnessTask  = "harness"
	disksTask    = "disks"
	messagesTask = "messages"

	supervisorTask = "supervisor"
)

// argumentSeparator separates the name of a task from its arguments.
const argumentSeparator = "\x00"

// Inside does a task that Launch.Run starts in a container. A NUL precedes each of the task's arguments.
// checked returns the options that
// connect a run with a checker, which tells the harness when to stop waiting for a broker.
func Inside(ctx context.Context, task, version string, checked func(scenarios.Plan) driver.Options) error {
	switch task {
	case harnessTask:
		return serveHarness(ctx, version, checked)
	case supervisorTask:
		return serveSupervisor()
	case messagesTask:
		return printMessageFile()
	case disksTask:
		return holder.Serve(duplex{os.Stdin, os.Stdout})
	}
	if arguments, isQuery := strings.CutPrefix(task, learn.SQLiteTask+argumentSeparator); isQuery {
		file, query, _ := strings.Cut(arguments, argumentSeparator)
		return learn.PrintSQLite(ctx, os.Stdout, file, query)
	}
	if role, _ := faults.RoleOf(task); role != "" {
		return becomeClient(task)
	}
	return fmt.Errorf("there is no task %q; only pestle run starts this command", task)
}

func serveHarness(ctx context.Context, version string, checked func(scenarios.Plan) driver.Options) error {
	release := runclock.Hold() // the launcher and the engine are outside the clock
	session, err := yamux.Server(duplex{os.Stdin, os.Stdout}, tunnelConfig())
	if err != nil {
		return err
	}
	control, err := session.Accept()
	if err != nil {
		return err
	}
	var task assignment
	if err := gob.NewDecoder(control).Decode(&task); err != nil {
		return err
	}
	if task.Version != version {
		return fmt.Errorf("the program for the containers has the version %s, but pestle has %s; install both from the same release", version, task.Version)
	}
	ctx, interrupt := context.WithCancel(ctx)
	go func() {
		_, _ = io.Copy(io.Discard, control) // until the launcher closes it, or is gone
		interrupt()
	}()
	bulletins := gob.NewEncoder(control)
	last := bulletin{Done: true}
	last.Outcome, err = task.run(ctx, session, release, checked, func(b bulletin) {
		defer runclock.Hold()()
		_ = bulletins.Encode(b) // the last bulletin fails too
	})
	if err != nil {
		last.Err = err.Error()
	}
	var refusal clockRefusal
	if errors.As(err, &refusal) {
		last.Refusal = refusal.why
	}
	return bulletins.Encode(last)
}

// run executes the plan. It calls begun when the driver has taken over the clock.
func (a assignment) run(ctx context.Context, session *yamux.Session, begun func(), checked func(scenarios.Plan) driver.Options, send func(bulletin)) (out driver.Outcome, err error) {
	plan, err := scenarios.ParsePlan(a.Plan)
	if err = errors.Join(err, a.unpack()); err != nil {
		return out, err
	}
	g := newPodGroup(Options{Progress: func(line string) { send(bulletin{Line: line}) }})
	g.engine, err = open(context.WithoutCancel(ctx), defaultContext, client.WithDialContext(func(context.Context, string, string) (net.Conn, error) { return session.Open() }))
	if err != nil {
		return out, err
	}
	g.objects = runObjects{engine: g.engine, run: a.Run, dir: runPath, labels: a.Labels, image: a.Image, subnet: agent.Subnet{Prefix: a.Subnet}, user: "0:0", contained: true}
	g.objects.network = g.objects.name("net")
	g.objects.secrets = secret.NewHider(a.Secrets, a.Public)
	o := checked(plan)
	o.Secrets = g.objects.secrets
	o.Plan = plan
	o.Dir = runPath
	o.Unskipped = a.Unskipped
	var sent time.Duration
	o.Progress = func(p driver.Progress) {
		begun()
		if runclock.RealSince(sent) > 100*time.Millisecond {
			sent = runclock.Real()
			send(bulletin{Phase: &p})
		}
	}
	if plan.Compose == nil {
		o.Host = containedHost{podGroup: g, meters: &meters{group: g}}
		return driver.Run(ctx, o)
	}
	services := newProjectHost(g, a)
	if a.Lesson != nil {
		return out, services.followExample(ctx, plan, *a.Lesson)
	}
	o.Host = services
	out, err = driver.Run(ctx, o)
	out.AddGaps(services.untested()...)
	out.Notes = append(out.Notes, g.replacer.gaps()...)
	out.Remedies = append(out.Remedies, g.replacer.remedies()...)
	return out, cmp.Or(services.refusal(), services.explainRefusals(err))
}

// unpack writes the plan and the credentials where the harness and the clients look for them.
func (a assignment) unpack() error {
	syscall.Umask(0) // tracers and senders run as the users of their services
	errs := []error{os.WriteFile(rundir.Plan(runPath), a.Plan, 0o644)}
	for _, dir := range []string{rundir.HistoryDir, rundir.StateDir, rundir.DataDir, authDir} {
		errs = append(errs, os.Mkdir(filepath.Join(runPath, dir), 0o777))
	}
	for file, content := range a.Files {
		errs = append(errs, os.WriteFile(file, content, 0o644))
	}
	for _, pair := range a.Env {
		name, value, _ := strings.Cut(pair, "=")
		errs = append(errs, os.Setenv(name, value))
	}
	return errors.Join(errs...)
}
