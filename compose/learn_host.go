package compose

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/docker/docker/api/types/container"

	"pestle/compose/internal/stack"
	"pestle/faults"
	"pestle/internal/appnote"
	"pestle/internal/curl"
	"pestle/internal/wait"
	"pestle/run/driver"
	"pestle/scenarios"
	"pestle/services"
	"pestle/services/learn"
	"pestle/systems"
)

// This file is the harness's side of pestle init --example. It runs a project without a driver.

// classroom is a learn.World.
type classroom struct {
	learn.Tracer
	curl.Transport
	*lessonBroker
	host *projectHost
}

// followExample starts the project, follows the example, and stores its path.
func (h *projectHost) followExample(ctx context.Context, plan scenarios.Plan, task learn.Task) (err error) {
	layout := driver.Layout{Plan: plan, Dir: runPath, Processes: scenarios.Cast(plan), Secrets: h.objects.secrets}
	tracer, err := layout.Follow(h)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, h.Close(), tracer.Close()) }()
	if err := h.Prepare(ctx, layout); err != nil {
		return err
	}
	c := &classroom{Tracer: tracer, host: h}
	c.lessonBroker, err = h.openBroker(ctx)
	if err != nil {
		return err
	}
	tracer.BeginSample()
	if err := c.startServices(ctx, task); err != nil {
		return err
	}
	if plan.Target.Adopted && !plan.Demands().OwnInputs {
		c.awaitDeclarations(ctx, task.Brokers)
		if err := h.whenBrokerServes(ctx, c.createInput); err != nil {
			return err
		}
	}
	path, err := learn.Follow(ctx, task, c)
	path.Topic = c.plan.Workload.Topic
	if err != nil {
		return errors.New(strings.Join(slices.Concat([]string{err.Error()}, h.outside.Refusals(), h.logEndings()), "\n  "))
	}
	text, _ := json.Marshal(path) // texts cannot fail
	return os.WriteFile(filepath.Join(runPath, pathName), text, 0o644)
}

// Contacts and Steps give each service its name in the project, in place of that of its process.
func (c *classroom) Contacts() []appnote.Contact {
	contacts := c.Tracer.Contacts()
	for i := range contacts {
		contacts[i].Service = c.serviceRunBy(contacts[i].Service)
	}
	return contacts
}

func (c *classroom) Steps() []appnote.Step {
	steps := c.Tracer.Steps()
	for i := range steps {
		steps[i].Service = c.serviceRunBy(steps[i].Service)
	}
	return steps
}

func (c *classroom) serviceRunBy(process string) string {
	all := c.host.layout.Plan.Demands().Programs
	return all[slices.IndexFunc(all, func(s services.Service) bool { return s.Name == process })].Compose
}

// logEndings quotes the end of the log of each of the team's services.
func (h *projectHost) logEndings() (lines []string) {
	for _, s := range h.services {
		if s.pod.Process.HandlesInputs() {
			lines = append(lines, h.logEnding(s))
		}
	}
	return lines
}

func (h *projectHost) logEnding(s *service) string {
	words, _ := h.LastWords(s.Process)
	ending := fmt.Sprintf("The log of %s ends: %.400s", s.Service, words)
	last := s.lastExit.Load()
	if last == nil {
		return ending
	}
	errorLines := h.startupLines(s)
	exits := fmt.Sprintf("%s has exited %s, last with %s. Its log says:\n    %s", s.Service, times(last.Life), last.How, errorLines)
	if errorLines == words {
		return exits
	}
	return exits + "\n  " + ending // one early exit is usual, and then the end explains more
}

func times(n int) string {
	if n == 1 {
		return "once"
	}
	return fmt.Sprint(n, " times")
}

// Exits implements learn.World.
func (c *classroom) Exits(service string) (sum int) {
	for _, s := range c.host.services {
		if last := s.lastExit.Load(); last != nil && s.Service == service {
			sum += last.Life
		}
	}
	return sum
}

// startServices starts the team's services, and the container for an example's command.
func (c *classroom) startServices(ctx context.Context, task learn.Task) error {
	h := c.host
	go c.restartExited(ctx)
	for _, p := range h.layout.Processes {
		if p.HandlesInputs() {
			if err := h.Start(p.Name); err != nil {
				return err
			}
		}
	}
	for _, s := range h.services {
		if s.pod.Process.HandlesInputs() {
			if err := h.await(s, stack.Started); err != nil {
				return err
			}
		}
	}
	if task.Example.Command == nil {
		return nil
	}
	idle := systems.Command{Args: []string{programPath, InsideCommand, supervisorTask}} // it only waits for its input
	if err := writeStartFile(c.sender().Name, idle); err != nil {
		return err
	}
	return h.podGroup.Start(c.sender().Name)
}

// awaitDeclarations waits until a service has written to a broker, and has had time to create its topics.
func (c *classroom) awaitDeclarations(ctx context.Context, brokers []string) {
	const connectWithin, declareTime = time.Minute, 4 * time.Second
	wroteToBroker := func(contact appnote.Contact) bool { return contact.Wrote && slices.Contains(brokers, contact.Peer) }
	end := time.Now().Add(connectWithin)
	for time.Now().Before(end) && c.Failure() == nil && !slices.ContainsFunc(c.Contacts(), wroteToBroker) {
		if !wait.Sleep(ctx, checkEvery) {
			return
		}
	}
	wait.Sleep(ctx, declareTime)
}

func (c *classroom) sender() *pod {
	return c.host.byName[c.host.layout.Plan.Workload.Producers[0].Name]
}

// loopingAfter is the number of exits at which the user is shown a log. One exit is usual, while a store starts.
const loopingAfter = 2

// restartExited restarts the team's services, as a run does.
func (c *classroom) restartExited(ctx context.Context) {
	h := c.host
	for {
		select {
		case <-h.ctx.Done():
			return
		case e := <-h.Exits():
			s := h.serviceOf(e.Process)
			switch {
			case e.Err != nil:
				h.fail(e.Err)
			case s == nil || !s.pod.IsInstance():
			case e.Life > earlyRestarts:
				h.fail(h.startError(s, "keeps exiting"))
			default:
				if e.Life == loopingAfter {
					c.Progress("note: " + h.logEnding(s))
				}
				time.AfterFunc(2*restartAfter, func() {
					if ctx.Err() == nil && h.ctx.Err() == nil {
						_ = h.Start(e.Process) // a service's start reports its failure as an exit
					}
				})
			}
		}
	}
}

func (c *classroom) Exec(ctx context.Context, service string, command []string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, callWithin/3)
	defer cancel()
	var output, complaint bytes.Buffer
	err := c.host.Exec(ctx, faults.ServiceProcess(service), systems.Command{Args: command}, &output, &complaint)
	return output.Bytes(), withComplaint(err, cmp.Or(complaint.String(), output.String()))
}

func (c *classroom) ExecSender(ctx context.Context, command []string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	var output bytes.Buffer
	err := c.sender().process.await(ctx)
	if err == nil {
		err = c.sender().process.exec(ctx, container.ExecOptions{Cmd: command}, &output, &output)
	}
	return output.Bytes(), withComplaint(err, output.String())
}

// withComplaint adds the end of a command's output to its error, which may be nil.
func withComplaint(err error, output string) error {
	const quoted = 300
	if err == nil {
		return nil
	}
	output = strings.Join(strings.Fields(output), " ")
	return fmt.Errorf("%w: %s", err, strings.ToValidUTF8(output[max(0, len(output)-quoted):], ""))
}

func (c *classroom) Hold(ctx context.Context, services []string, held bool) error {
	for _, s := range c.host.services {
		if !slices.Contains(services, s.Service) {
			continue
		}
		if err := s.pod.process.freeze(ctx, held); err != nil && !errors.Is(err, os.ErrProcessDone) {
			return err
		}
	}
	return nil
}

func (c *classroom) Calls() (calls []learn.Call) {
	for _, call := range c.host.outside.Calls() {
		calls = append(calls, learn.Call{Method: call.Method, Host: call.Host, Path: call.Path, Text: call.Text})
	}
	return calls
}

func (c *classroom) Failure() error                                  { return c.host.Failure() }
func (c *classroom) Now() time.Time                                  { return time.Now() }
func (c *classroom) Sleep(ctx context.Context, length time.Duration) { wait.Sleep(ctx, length) }
func (c *classroom) Progress(line string) {
	c.host.options.Progress(c.host.objects.secrets.Quoted(line))
}
