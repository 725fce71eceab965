// Package systemcheck tests a system file and its client program. It starts the nodes, sends
// each request of the client protocol, and compares the answers with what must be true. It
// finds the mistakes that would give a wrong verdict in a run. It does not test the broker.
//
//	report, err := systemcheck.Run(ctx, systemcheck.Options{Target: t, Dir: dir, Address: address, …})
//	for _, step := range report.Steps {
//		fmt.Println(step.Status, step.Name, step.Got)
//	}
//
// It does not test elections, or whether a cluster keeps serving while a node is down. Scenarios do.
package systemcheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"pestle/systems"
	"pestle/systems/described"
	"pestle/systems/external"
	"pestle/systems/target"
)

// Options configures Run.
type Options struct {
	Target   target.Target                 // a valid target with a Description
	Dir      string                        // an empty directory for the nodes' data and all logs
	Program  string                        // path of the pestle binary, for the placeholder {pestle}
	Address  func(n int) systems.Endpoints // returns the addresses of a node, numbered from 1
	Channels int                           // channels of each topic, at least 1
	Only     []string                      // names of the optional steps to run; nil means all

	// Patience is how long to retry until a healthy system gives the expected answer.
	Patience time.Duration
	// Unit is the length of the shortest lease, delay or timeout. 0 means a second, because
	// some systems count in whole seconds.
	Unit time.Duration

	Begin func(name, about string) // called before each step that runs; may be nil
	End   func(Step)               // called after each step; may be nil
}

// Status is the outcome of a step.
type Status string

// The values of a Status.
const (
	OK      Status = "ok"
	Warning Status = "warning" // runs give correct verdicts, but some scenarios cannot pass or take longer
	Wrong   Status = "wrong"
	Skipped Status = "skipped"
)

// Step is the result of one step of a check.
type Step struct {
	Name   string `json:"name"`
	About  string `json:"about"`
	Status Status `json:"status"`

	Request  string `json:"request,omitempty"` // the operation whose answer is wrong, or the key of the system file
	Expected string `json:"expected,omitempty"`
	Got      string `json:"got,omitempty"`
	Advice   string `json:"advice,omitempty"`
	Reason   string `json:"reason,omitempty"` // why the step was skipped
}

// Report is the result of a check.
type Report struct {
	Version       string `json:"version,omitempty"`        // of the first node
	ClientVersion string `json:"client_version,omitempty"` // from the answer to hello
	Steps         []Step `json:"steps"`
}

// Count returns the number of steps with a status.
func (r Report) Count(status Status) (n int) {
	for _, s := range r.Steps {
		if s.Status == status {
			n++
		}
	}
	return n
}

// finding is the error of a step that got a wrong answer.
type finding struct {
	request, expected, got, advice string

	warning bool
	final   bool // retrying cannot change the answer
}

func (f *finding) Error() string { return f.request + ": expected " + f.expected + ", got " + f.got }

// skip is the error of a step that does not apply to the system. It holds the reason.
type skip string

func (s skip) Error() string { return string(s) }

// step is one entry in the list of steps.
type step struct {
	name, about string
	run         func(*checker) error
	needs       target.Capability // "" if the step applies to every system
	basic       bool              // whether the later steps cannot work without this one
}

func steps() []step {
	return []step{
		{name: "hello", about: "the client starts and answers hello", run: (*checker).hello, basic: true},
		{name: "start", about: "the nodes start, and are ready only then", run: (*checker).firstStart, basic: true},
		{name: "messages", about: "each channel gets each message intact, and survey counts it until it is finished", run: (*checker).messages, basic: true},
		{name: "leader", about: "survey names a leader", run: (*checker).leader, needs: target.Leader},
		{name: "batch", about: "one send publishes several messages", run: (*checker).batch, needs: target.Batch},
		{name: "requeue", about: "a requeued message is delivered again", run: (*checker).requeue, needs: target.Requeue},
		{name: "requeue-delay", about: "a requeued message waits for its delay", run: (*checker).requeueDelay, needs: target.RequeueDelay},
		{name: "defer", about: "a deferred message waits for its delay", run: (*checker).deferred, needs: target.Defer},
		{name: "lease", about: "an unanswered delivery comes again after its lease", run: (*checker).lease, needs: target.Lease},
		{name: "touch", about: "touch extends a lease", run: (*checker).touch, needs: target.Touch},
		{name: "late-subscriber", about: "a topic keeps messages for its first channel", run: (*checker).lateSubscriber, needs: target.LateSubscriber},
		{name: "late-channel", about: "a channel can be added to a topic that has messages", run: (*checker).lateChannel, needs: target.LateChannel},
		{name: "kept", about: "finished messages can be read back", run: (*checker).kept},
		{name: "large", about: "a message of 1 MB arrives intact", run: (*checker).large},
		{name: "consumer-exit", about: "the unfinished messages of a consumer that exits are delivered again", run: (*checker).consumerExit},
		{name: "pause", about: "a send to paused nodes is neither acknowledged nor wrongly refused", run: (*checker).pause},
		{name: "kill", about: "the client notices killed nodes, and reconnects after their restart", run: (*checker).kill},
		{name: "wipe", about: "a node starts again with an empty data directory", run: (*checker).wipe, needs: target.Wipe},
		{name: "stop", about: "a node exits on its stop signal", run: (*checker).stop},
	}
}

// StepNames lists the names of all steps, in order.
func StepNames() (names []string) {
	for _, s := range steps() {
		names = append(names, s.name)
	}
	return names
}

// checker holds the state of one check.
type checker struct {
	Options
	ctx    context.Context
	report Report

	counted   bool // some answer to survey has had a count in "left"
	uncounted bool // survey has answered, but never with a count

	system *described.System
	site   systems.Site
	can    []target.Capability

	program external.Program
	options external.Options
	admin   external.Admin

	nodes   map[string]*described.Process // the running nodes, by name
	clients []*external.Pipe              // the producers and consumers of the current step
	topics  int                           // number of topics used so far
	sent    uint64                        // number of messages made so far
}

// Run checks a system, and ends all of its processes before it returns. Wrong answers are in
// the report. An error means that the check could not be completed; it wraps
// described.ErrNoProgram if a program is not installed.
func Run(ctx context.Context, o Options) (Report, error) {
	o.Unit = cmp.Or(o.Unit, time.Second)
	c := &checker{Options: o, ctx: ctx, system: described.New(o.Target), can: o.Target.Description.Kind().Can, nodes: map[string]*described.Process{}}
	c.report.Steps = []Step{}
	defer c.close()
	if err := c.setUp(); err != nil {
		return c.report, err
	}
	blocked := ""
	for _, s := range steps() {
		if !s.basic && o.Only != nil && !slices.Contains(o.Only, s.name) {
			continue
		}
		result, err := c.runStep(s, blocked)
		if err != nil {
			return c.report, err
		}
		if c.report.Steps = append(c.report.Steps, result); o.End != nil {
			o.End(result)
		}
		if result.Status == Wrong && (s.basic || c.admin.Err() != nil || !c.allRunning()) {
			blocked = "the step " + s.name + " failed"
		}
	}
	return c.report, nil
}

// runStep runs one step, or skips it if blocked gives a reason.
func (c *checker) runStep(s step, blocked string) (Step, error) {
	result := Step{Name: s.name, About: s.about, Status: OK}
	var err error
	switch {
	case s.needs != "" && !slices.Contains(c.can, s.needs):
		err = skip("the system file does not list " + string(s.needs) + " under can")
	case blocked != "":
		err = skip(blocked)
	default:
		if c.Begin != nil {
			c.Begin(s.name, s.about)
		}
		err = s.run(c)
		if broken := c.closeClients(); broken != nil { // explains any other error
			err = broken
		} else if exited := c.exitedNode(); err != nil && exited != nil {
			err = exited
		}
	}
	if c.ctx.Err() != nil {
		return result, c.ctx.Err()
	}
	if broken, ok := errors.AsType[*external.ProtocolError](err); ok {
		err = &finding{request: "client", expected: "a program that follows the client protocol", got: broken.Error(),
			advice: "Correct the client; docs/guides/extending.md defines every request and answer."}
	}
	if f, ok := errors.AsType[*finding](err); ok {
		result.Status, result.Request, result.Expected, result.Got, result.Advice = Wrong, f.request, f.expected, f.got, f.advice
		if f.warning {
			result.Status = Warning
		}
	} else if reason, ok := errors.AsType[skip](err); ok {
		result.Status, result.Reason = Skipped, string(reason)
	} else if err != nil {
		return result, fmt.Errorf("step %s: %w", s.name, err)
	}
	return result, nil
}

// pollEvery is the pause between two attempts of eventually.
const pollEvery = 20 * time.Millisecond

// eventually calls try until it succeeds, for the given time and at least once. It returns
// the last error. Only a finding that is not final is retried.
func (c *checker) eventually(within time.Duration, try func() error) error {
	for began := time.Now(); ; {
		late := time.Since(began) >= within
		err := try()
		if f, ok := errors.AsType[*finding](err); !ok || f.final || late {
			return err
		}
		if err := c.exitedNode(); err != nil {
			return err
		}
		select {
		case <-c.ctx.Done():
			return c.ctx.Err()
		case <-time.After(max(pollEvery, min(time.Since(began)/8, time.Second/2))):
		}
	}
}

// failedCall converts the error answer of a request that must succeed to a finding. It
// returns nil and any other error unchanged.
func failedCall(err error, request, expected, advice string) error {
	if answer, ok := errors.AsType[*external.CallError](err); ok {
		return &finding{request: request, expected: expected, got: fmt.Sprintf("the error %q", answer.Text), advice: advice}
	}
	return err
}

// isErrorAnswer reports whether err is the program's own answer to a request.
func isErrorAnswer(err error) bool {
	_, ok := errors.AsType[*external.CallError](err)
	return ok
}
