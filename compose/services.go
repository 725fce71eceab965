package compose

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/docker/docker/api/types/container"

	"pestle/compose/internal/stack"
	"pestle/faults"
	"pestle/internal/rundir"
	"pestle/internal/setup"
	"pestle/internal/wait"
	"pestle/reports/evidence"
	"pestle/run/driver"
)

// This file starts the services of a project in the order of their dependencies, and restarts those
// that the driver does not control.

const (
	setUpWithin   = time.Minute // for the end of a service that only seems to be a job
	checkEvery    = 250 * time.Millisecond
	restartAfter  = time.Second
	earlyRestarts = 10 // restarts of a service that the project waits for
)

// service is one container of a project.
type service struct {
	stack.Unit
	pod *pod

	wanted     sync.Once
	started    chan struct{} // closed after its first start
	ended      chan struct{} // closed when it has exited for good; exit is then set
	exit       driver.Exit
	supervised atomic.Bool // the driver gets its exits, and restarts it
	stopping   atomic.Bool
	launched   atomic.Bool
	wasHealthy atomic.Bool
	unchecked  atomic.Bool // its image's health check has turned out not to apply to it
	lasted     atomic.Bool // one of its starts has shown that it works under its tracer
	restarts   atomic.Int32
	lastExit   atomic.Pointer[driver.Exit] // nil until it has exited

	firstChecks firstChecks
}

func newService(u stack.Unit, p *pod) *service {
	return &service{Unit: u, pod: p, started: make(chan struct{}), ended: make(chan struct{})}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// bringUp starts the services that precede the application, and waits for those that a run needs.
func (h *projectHost) bringUp(ctx context.Context) error {
	defer context.AfterFunc(ctx, func() { h.fail(ctx.Err()) })()
	for _, s := range h.services {
		if !s.Late || !s.pod.IsInstance() {
			h.begin(s)
		}
	}
	var waits sync.WaitGroup
	for _, s := range h.services {
		waits.Go(func() {
			var err error
			switch {
			case !s.Late && (s.Job || s.SetsUp):
				err = h.await(s, stack.Completed)
			case !s.Late && s.pod.Store:
				err = h.await(s, stack.Healthy)
			case !s.Late:
				err = h.await(s, stack.Started)
			case s.pod.IsInstance():
				err = h.awaitNeeds(s, false)
			}
			if err != nil {
				h.fail(err)
			}
		})
	}
	waits.Wait()
	return h.Failure()
}

// StartsAfter returns, for each container, the containers that must be healthy or must have ended before
// it can start. The driver looks for this method.
func (h *projectHost) StartsAfter() map[string][]string {
	all := map[string][]string{}
	for _, u := range h.task.Units {
		for _, other := range h.task.Units {
			if slices.Contains(u.Awaits, other.Service) {
				all[u.Process] = append(all[u.Process], other.Process)
			}
		}
	}
	return all
}

// Failure implements driver.Project.
func (h *projectHost) Failure() error { return context.Cause(h.failure) }

// want starts a service and all that it depends on, unless that has been done.
func (h *projectHost) want(s *service) {
	h.begin(s)
	for _, other := range h.services {
		if s.Needs[other.Service] != "" && s.pod.Role != faults.Service {
			h.want(other)
		}
	}
}

// begin starts a service as soon as its dependencies allow it.
func (h *projectHost) begin(s *service) {
	s.wanted.Do(func() {
		h.launch(s, func(ctx context.Context) error {
			if err := h.awaitNeeds(s, true); err != nil {
				return err
			}
			return h.mergeTrust(ctx, s)
		})
	})
}

// awaitNeeds waits for the dependencies of a service, with or without those that start late.
func (h *projectHost) awaitNeeds(s *service, late bool) error {
	for _, other := range h.services {
		if condition := s.Needs[other.Service]; condition != "" && (late || !other.Late) {
			if err := h.await(other, condition); err != nil {
				h.fail(err)
				return err
			}
		}
	}
	return nil
}

// await waits until a service meets a condition of depends_on.
func (h *projectHost) await(s *service, condition string) error {
	select {
	case <-s.started:
	case <-h.failure.Done():
	}
	if condition == stack.Started {
		return h.Failure()
	}
	began := time.Now()
	limits := wait.Limits{Within: wait.Forever, MinPause: checkEvery, MaxPause: 8 * checkEvery}
	err := wait.Ready(h.failure, limits, func(context.Context) error { return h.check(s, condition, began) })
	if err != nil {
		return cmp.Or(h.Failure(), err)
	}
	return nil
}

// check returns nil if a service is healthy or has completed, as the condition asks. Its error is
// wait.Final if the wait, which has lasted since began, is in vain.
func (h *projectHost) check(s *service, condition string, began time.Time) error {
	unmet := errors.New("it is still running")
	ended := isClosed(s.ended)
	keepsExiting := s.restarts.Load() > earlyRestarts
	succeeded := ended && s.exit.Code == 0
	// A service that only seems to be a job may fail, or turn out to be a server.
	hadItsChance := !s.Job && (ended || keepsExiting || time.Since(began) > setUpWithin)
	switch {
	case h.Failure() != nil:
		return wait.Final(h.Failure())
	case condition == stack.Completed && (succeeded || hadItsChance):
		return nil
	case condition == stack.Healthy && s.wasHealthy.Load():
		return nil
	case ended:
		return wait.Final(h.startError(s, "exited ("+s.exit.How+")"))
	case keepsExiting:
		return wait.Final(h.startError(s, "keeps exiting"))
	case condition == stack.Healthy:
		unmet = h.Healthy(h.failure, s.Process)
	}
	if unmet == nil {
		return nil
	}
	if time.Since(began) > s.upWithin() {
		return wait.Final(h.startError(s, fmt.Sprintf("is not up after %v: %v", s.upWithin(), unmet)))
	}
	h.announce(s, time.Since(began), unmet)
	return unmet
}

// announce reports a wait, once for every half a minute.
func (h *projectHost) announce(s *service, waited time.Duration, why error) {
	round := waited / (30 * time.Second)
	if _, told := h.announced.LoadOrStore(fmt.Sprint(s.Process, " ", round), true); told {
		return
	}
	if round == 0 {
		h.options.Progress("waiting for " + s.Service)
	} else {
		h.options.Progress(fmt.Sprintf("note: still waiting for %s: %v", s.Service, why))
	}
}

// startupLines quotes the lines of a service's log that best say why it does not start. Each line but
// the first is indented.
func (h *projectHost) startupLines(s *service) string {
	log := strings.Join(evidence.StartupLines(s.pod.process.log), "\n    ")
	if log == "" {
		log, _ = h.LastWords(s.Process)
	}
	return log
}

func (h *projectHost) startError(s *service, problem string) error {
	h.blameTracer(s)
	lines := h.startupLines(s)
	err := fmt.Errorf("the service %s %s\n  %s says:\n    %s", s.Service, problem, rundir.Log("", s.Process), lines)
	if c := h.layout.Plan.Target.Config; c != nil {
		return setup.Error(setup.Target, err, c.Advice())
	}
	if h.layout.Plan.Target.Image != "" {
		return imageError(err)
	}
	return setup.Error(setup.Target, err, s.startAdvice(lines))
}

// The words with which programs report what a copy lacks.
var (
	lacksNetwork = regexp.MustCompile(`(?i)resol(ve|ution)|no such host|unknown ?host|ENOTFOUND|EAI_AGAIN|bad address|unreachable|no route to`)
	lacksData    = regexp.MustCompile(`(?i)no such (file|table)|not found|does(n't| not) exist|ENOENT`)
)

// startAdvice returns what the project or the lines of its log show of why a service has not started.
func (s *service) startAdvice(lines string) string {
	var advice string
	switch {
	case s.SharedData != "":
		return s.SharedData
	case lacksNetwork.MatchString(lines):
		advice = "The copy reaches no other network unless compose.allow has network."
	case lacksData.MatchString(lines):
		advice = "The copy starts with empty volumes."
	case s.lastExit.Load() == nil:
		advice = "It is still running, and may only be slow on a busy machine."
	default:
		advice = "Its whole log is in the run directory."
	}
	if s.pod.Role == "" {
		advice += " compose.without leaves a service out."
	}
	return advice
}

// launch starts a service's container once, after a preparation.
func (h *projectHost) launch(s *service, first func(context.Context) error) {
	s.stopping.Store(false)
	up := h.startPod(s.pod, first, func(e driver.Exit) { h.exited(s, e) })
	isFirst := !s.launched.Swap(true)
	go func() {
		<-up
		for _, hook := range s.PostStart {
			if err := h.runHook(h.ctx, (*process).exec, s, hook, callWithin); err != nil && isFirst {
				h.fail(h.startError(s, "failed its post_start hook: "+err.Error()))
			}
		}
		if isFirst {
			close(s.started)
		}
	}()
}

// exited passes an exit to the driver, or else applies the service's restart policy.
func (h *projectHost) exited(s *service, e driver.Exit) {
	s.noteExit(e)
	s.lastExit.Store(&e)
	switch {
	case h.ctx.Err() != nil:
	case e.Err != nil:
		h.fail(projectError(h.layout.Plan, e.Err))
		h.report(driver.Exit{Process: s.Process, Err: h.Failure()})
	case s.supervised.Load():
		if s.failedAtOnce(e) {
			h.blameTracer(s)
		}
		h.report(s.judged(e))
	case s.Restart == "always" && !s.Job || s.Restart == "on-failure" && e.Code != 0:
		keepsExiting := s.restarts.Add(1) > earlyRestarts
		if keepsExiting && s.pod.Role != "" {
			h.fail(h.startError(s, "keeps exiting"))
		} else if keepsExiting {
			h.blameTracer(s)
		}
		h.launch(s, func(ctx context.Context) error {
			wait.Sleep(ctx, restartAfter)
			return ctx.Err()
		})
	default:
		s.exit = e
		if close(s.ended); s.pod.Role != "" {
			h.fail(h.startError(s, "exited ("+e.How+")"))
			h.report(driver.Exit{Process: s.Process, Err: h.Failure()})
		} else if e.Code != 0 && !h.blameTracer(s) {
			h.options.Progress(fmt.Sprintf("note: the service %s has exited (%s), and has no restart policy", s.Service, e.How))
		}
	}
}

// judged returns an exit as the driver is to see it. A stop is orderly if the engine has done what it
// does in production: it sent the image's stop signal, and if need be a kill. A broker that fails or
// crashes meanwhile keeps its exit.
func (s *service) judged(e driver.Exit) driver.Exit {
	crashes := []syscall.Signal{syscall.SIGABRT, syscall.SIGBUS, syscall.SIGFPE, syscall.SIGILL, syscall.SIGSEGV, syscall.SIGTRAP}
	wasSignalled := e.Signal != 0 && !slices.Contains(crashes, e.Signal)
	if s.stopping.Load() && (wasSignalled || s.pod.Role != faults.Broker) {
		e.Code, e.Signal = 0, 0
	}
	return e
}

// runHook runs a command of the project. Its error quotes the command's output.
func (h *projectHost) runHook(ctx context.Context, execute executor, s *service, hook stack.Hook, within time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	o := container.ExecOptions{Cmd: hook.Command, User: hook.User, WorkingDir: hook.WorkingDir}
	for name, value := range hook.Environment {
		o.Env = append(o.Env, name+"="+value)
	}
	var output bytes.Buffer
	err := execute(&s.pod.process, ctx, o, &output, &output)
	if err != nil && output.Len() > 0 {
		err = fmt.Errorf("%w: %.300s", err, strings.Join(strings.Fields(h.objects.secrets.Quoted(output.String())), " "))
	}
	return err
}
