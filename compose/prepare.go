package compose

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"pestle/compose/internal/stack"
	"pestle/faults"
	"pestle/internal/runclock"
	"pestle/internal/rundir"
	"pestle/internal/setup"
	"pestle/internal/wait"
	"pestle/run/driver"
	"pestle/systems"
)

// This file runs the commands of compose.prepare.

const (
	prepareWithin = 5 * time.Minute
	// A store without a health check may refuse its first clients.
	prepareTries = 3
	preparePause = 3 * time.Second
)

func (h *projectHost) runPreparations(ctx context.Context) error {
	defer context.AfterFunc(ctx, func() { h.fail(ctx.Err()) })()
	for _, p := range h.task.Prepare {
		if err := h.awaitServers(p.Service); err != nil {
			return err
		}
		what := h.objects.secrets.Quoted(strings.Join(p.Command, " ")) + " in " + p.Service
		h.options.Progress("running " + what)
		if err := h.tryPreparation(ctx, p); err != nil {
			return cmp.Or(ctx.Err(), setup.Error(setup.Target, fmt.Errorf("compose.prepare: run %s: %w", what, err),
				"The command runs before the services that handle inputs start, and without the image's entry point."))
		}
	}
	return nil
}

// awaitServers waits until the brokers, the stores and a further service are healthy, if they are running.
func (h *projectHost) awaitServers(further string) error {
	for _, s := range h.services {
		isNeeded := s.pod.Role == faults.Broker || s.pod.Store || s.Service == further && !s.Inherits
		if isNeeded && s.RunsEarly() {
			if err := h.await(s, stack.Healthy); err != nil {
				return err
			}
		}
	}
	return nil
}

// tryPreparation runs a command until it succeeds. Its error is that of the first try, because a later
// one may only stumble over what the first has left.
func (h *projectHost) tryPreparation(ctx context.Context, p stack.Preparation) (first error) {
	defer runclock.Hold()() // the command has no tracer
	ctx, cancel := context.WithTimeout(ctx, prepareWithin)
	defer cancel()
	for try := 1; ; try++ {
		err := h.runPreparation(ctx, p)
		if err == nil {
			return nil
		}
		first = cmp.Or(first, err)
		if try == prepareTries || !wait.Sleep(ctx, preparePause) {
			return first
		}
	}
}

func (h *projectHost) runPreparation(ctx context.Context, p stack.Preparation) error {
	if p.Container == "" {
		var output bytes.Buffer
		err := h.Exec(ctx, faults.ServiceProcess(p.Service), systems.Command{Args: p.Command}, &output, &output)
		return withComplaint(err, h.objects.secrets.Quoted(output.String()))
	}
	further := &process{engine: h.engine, name: p.Container, id: h.objects.name(p.Container), log: h.objects.logPath(p.Container), secrets: h.objects.secrets}
	exits := make(chan driver.Exit, 1)
	further.start(ctx, context.Context.Err, func(e driver.Exit) { exits <- e })
	exit := <-exits
	succeeded := exit.Code == 0 && exit.Signal == 0
	if exit.Err != nil || succeeded {
		return exit.Err
	}
	words, _ := h.LastWords(p.Container)
	return fmt.Errorf("it exited (%s); %s ends: %s", exit.How, rundir.Log("", p.Container), words)
}
