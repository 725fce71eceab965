package compose

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"pestle/compose/internal/stack"
)

// This file finds out whether a service is healthy. Until a service has passed its check once, the
// check runs when the engine would run it, because images rely on that: RabbitMQ's check takes the
// server's cookie if it comes first. After a fault, the check runs as often as it is asked for.

const (
	listenWithin      = 30 * time.Second // for a store without a health check to open a port
	firstListenWithin = time.Minute      // for a server to open a port before its first health check
	// unawaitedPause limits the pause between the checks of a service that Compose would not wait for.
	unawaitedPause = 30 * time.Second
	// inheritedWithin is how long a check that a service only inherits may fail. With one more pause, it
	// is less than the time in which an instance must be ready.
	inheritedWithin = time.Minute
)

// firstChecks spaces the health checks of a service that has not yet passed one.
type firstChecks struct {
	mu      sync.Mutex
	ended   time.Time // the end of the latest check
	failure error     // the result of that check
}

// errNotDue is the state of a service before its first check.
var errNotDue = errors.New("its first health check is not yet due")

// runIfDue runs a check if its pause has passed, and otherwise returns the latest result.
func (f *firstChecks) runIfDue(started time.Time, now func() time.Time, pauseAt func(age time.Duration) time.Duration, check func() error) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ended.Before(started) {
		f.ended = started
		f.failure = errNotDue
	}
	due := f.ended.Add(pauseAt(f.ended.Sub(started)))
	if f.failure != nil && !now().Before(due) {
		f.failure = check()
		f.ended = now()
	}
	return f.failure
}

// Healthy implements driver.Project.
func (h *projectHost) Healthy(ctx context.Context, process string) error {
	s := h.serviceOf(process)
	if s == nil {
		return nil
	}
	err := s.pod.process.await(ctx)
	switch {
	case err != nil, s.unchecked.Load():
	case s.Health != nil && s.wasHealthy.Load():
		err = h.runHealthCheck(ctx, s)
	case s.Health != nil:
		err = h.checkFirstStart(ctx, s)
	case s.pod.Store:
		err = s.checkPorts(ctx, listenWithin)
	}
	s.wasHealthy.CompareAndSwap(false, err == nil)
	return err
}

// checkFirstStart checks a service that has never been healthy. A server must also have opened a
// port, because a busy machine or a tracer stretches its start beyond the interval that its project
// allows for. PostgreSQL's check, for one, passes on the temporary server that sets up the database.
func (h *projectHost) checkFirstStart(ctx context.Context, s *service) error {
	pauseAt := s.Health.PauseAt
	if !h.isAwaited(s) {
		pauseAt = func(age time.Duration) time.Duration { return min(s.Health.PauseAt(age), unawaitedPause) }
	}
	return s.firstChecks.runIfDue(s.pod.process.startTime(), time.Now, pauseAt, func() error {
		if !s.pod.HandlesInputs() {
			if err := s.checkPorts(ctx, firstListenWithin); err != nil {
				return err
			}
		}
		err := h.runHealthCheck(ctx, s)
		hasFailed := err != nil && ctx.Err() == nil && !s.pod.process.isDown()
		if hasFailed && h.isCheckForeign(s, time.Since(s.pod.process.startTime())) {
			h.dropHealthCheck(s.Service)
			return nil
		}
		return err
	})
}

// isAwaited reports whether Compose would wait for a service's health.
func (h *projectHost) isAwaited(s *service) bool {
	return slices.ContainsFunc(h.services, func(other *service) bool { return other.Needs[s.Service] == stack.Healthy })
}

// isCheckForeign reports whether a check that still fails at an age is meant for another program of the
// image, as an API's is in a worker. The warm-up then shows whether the service works.
func (h *projectHost) isCheckForeign(s *service, age time.Duration) bool {
	hasPassed := slices.ContainsFunc(h.services, func(other *service) bool { return other.Service == s.Service && other.wasHealthy.Load() })
	return s.Inherits && s.pod.Process.HandlesInputs() && !h.isAwaited(s) && !hasPassed && age >= inheritedWithin
}

// dropHealthCheck makes each container of a service count as ready once it has started.
func (h *projectHost) dropHealthCheck(name string) {
	for _, s := range h.services {
		if s.Service == name {
			s.unchecked.Store(true)
		}
	}
	h.options.Progress("note: " + name + " fails the health check of its image, for which nothing waits, so it counts as ready once it has started; to save this wait, give it healthcheck: {disable: true}")
}

func (h *projectHost) runHealthCheck(ctx context.Context, s *service) error {
	execute := (*process).query
	if !s.wasHealthy.Load() { // the first checks are few, and most other services never need a resident process
		execute = (*process).exec
	}
	// The engine cannot end a check that is late, so giving up on it early would only pile up checks.
	err := h.runHook(ctx, execute, s, stack.Hook{Command: s.Health.Command()}, max(s.Health.Timeout, callWithin))
	if err != nil {
		return fmt.Errorf("its health check fails: %w", err)
	}
	return nil
}

// awaitedPorts returns the ports of which one shows that a service is up. A broker's other ports do not:
// RabbitMQ opens those of epmd, of its cluster and of its web pages before the one for AMQP.
func (s *service) awaitedPorts() []string {
	if s.Serves != "" {
		return []string{s.Serves}
	}
	return slices.Compact(slices.Sorted(slices.Values(s.Ports)))
}

// checkPorts returns an error if a service has opened none of its awaited ports, unless it has been
// running for longer than patience.
func (s *service) checkPorts(ctx context.Context, patience time.Duration) error {
	if len(s.awaitedPorts()) == 0 || s.Pod == "" || time.Since(s.pod.process.startTime()) > patience {
		return nil
	}
	dialer := net.Dialer{Timeout: time.Second}
	for _, port := range s.awaitedPorts() {
		if conn, err := dialer.DialContext(ctx, "tcp", net.JoinHostPort(stack.HostOf(s.Pod), port)); err == nil {
			conn.Close()
			return nil
		}
	}
	return errors.New("it does not listen on port " + strings.Join(s.awaitedPorts(), " or "))
}

// upWithin returns the time that a service has to become healthy or to end. It is never less than
// the engine would allow.
func (s *service) upWithin() time.Duration {
	const usual = 5 * time.Minute
	if s.Health == nil {
		return usual
	}
	return max(usual, s.Health.GivesUpAfter())
}
