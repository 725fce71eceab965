package app

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"pestle/faults"
	"pestle/internal/runclock"
	"pestle/internal/rundir"
	"pestle/internal/wait"
)

// This file finds out when an instance of an application is ready.

const (
	requestWithin = 3 * time.Second  // limit of one check of a URL
	commandWithin = 20 * time.Second // limit of one check by a command
)

// readiness returns the check for an instance's next start, or nil if it has none, and the time in
// which the check must pass. The state machine judges the time that a restart takes.
func (a *App) readiness(p faults.Process, first bool) (check wait.Check, within time.Duration) {
	s := a.scope(p)
	if s.service.Ready == nil {
		check = a.Runtime.Health(p.Name)
		within = a.healthyWithin()
	} else {
		check = a.scenarioCheck(s, p.Name, first)
		within = time.Duration(s.service.Ready.Within)
	}
	if !first {
		within = wait.Forever
	}
	return check, within
}

// healthyWithin returns the time for an instance's first health check to pass. Services that start
// together share the processors, so each may take as long as all would in turn.
func (a *App) healthyWithin() time.Duration {
	const longest = 280 * time.Second // a run without progress ends after five minutes
	services := 0
	for _, s := range a.spec.Processes {
		if !s.Store {
			services++
		}
	}
	return min(healthyWithin*time.Duration(max(services, 1)), longest)
}

// holdForLog makes time pass normally if an instance is ready by a line that comes through a
// container engine, where the clock cannot see it.
func (a *App) holdForLog(p faults.Process) (release func()) {
	if ready := a.scope(p).service.Ready; a.Plan.Compose != nil && ready != nil && ready.Log != "" {
		return runclock.Hold()
	}
	return func() {}
}

// scenarioCheck returns the check that the scenario gives for an instance.
func (a *App) scenarioCheck(s scope, name string, first bool) wait.Check {
	ready := s.service.Ready
	switch {
	case ready.Port != "":
		return wait.Port(s.expand(ready.Port))
	case ready.HTTP != "":
		return httpCheck(s.expand(ready.HTTP))
	case ready.Log != "":
		// A container may be running before its first start is asked for, so its whole log counts.
		return logCheck(rundir.Log(a.Site.Dir, name), a.Runtime.Quoted(s.expand(ready.Log)), first)
	}
	command := s.command(ready.Command)
	return func(ctx context.Context) error {
		_, err := outputOf(ctx, a.Runtime, name, command, commandWithin)
		return err
	}
}

func httpCheck(url string) wait.Check {
	return func(ctx context.Context) error {
		ctx, cancel := wait.WithTimeout(ctx, requestWithin)
		defer cancel()
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
		if err != nil {
			return err
		}
		response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		_, _ = io.Copy(io.Discard, response.Body) // spares the service a broken pipe
		if response.StatusCode >= http.StatusBadRequest {
			return errors.New(url + " answered " + response.Status)
		}
		return nil
	}
}

// logCheck looks for a text in what is added to a log from now on, or in the whole log.
func logCheck(path, text string, whole bool) wait.Check {
	var from int64
	if info, err := os.Stat(path); err == nil && !whole {
		from = info.Size()
	}
	return func(context.Context) error {
		log, err := os.Open(path)
		if err != nil {
			return err
		}
		defer log.Close()
		added, err := io.ReadAll(io.NewSectionReader(log, from, maxOutput))
		if err != nil || bytes.Contains(added, []byte(text)) {
			return err
		}
		from += int64(max(0, len(added)-len(text))) // the text may be half written
		return fmt.Errorf("it has not logged %q", text)
	}
}
