// Package client runs a workload state machine (a producer or consumer) as a real process.
// It feeds the machine time and events, and executes the machine's effects on real files
// and connections.
//
// The package owns the process's state file and history file, and reconciles them after a
// kill. The machine alone decides what is sent, written and confirmed, and in which order.
//
//	err := client.Run(ctx, client.Options{
//		Plan: plan, Name: "producer-1", Dir: "runs/x", Connect: system.Connect,
//		Addresses: []string{"127.0.0.1:4150"}, Control: os.Stdin,
//	})
//
// Files, under the run directory:
//
//	state/<name>.state       state that must survive a SIGKILL; see package workload
//	history/<name>.ndjson    events for the checker
//
// Each line is written with one unbuffered write(2), so a SIGKILL at any instant loses at
// most a torn last line.
//
// Options.Control carries one command per line:
//
//   - "hush T": send no new message until T (ns on the history's clock), except for one
//     halfway.
//   - "send N": a producer with OnRequest starts N new messages, in place of any that were
//     requested earlier.
//   - "malformed N": a producer sends the workload.Malformed with that number.
//   - "twice": a producer sends one new message twice.
//   - "first-copy": a producer sends one new message, which "second-copy" sends again.
//   - "skip N": a producer gives up its next N messages without sending them.
//   - "rush N", "rush-long N" and "flood N": a producer sends N extra messages; see workload.EvRush.
//   - "hold": a consumer answers no further delivery until "release".
//   - "postpone", "resume" and "probe": a producer changes its retries; see workload.EvPostpone.
//   - "drain": send no new messages, resolve the pending ones, publish the sentinel and
//     keep running. A consumer just continues.
//   - "quit": shut down gracefully, as on SIGTERM.
//
// When the stream ends, the harness is gone and the process exits at once.
package client

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"pestle/history/stream"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/external"
	"pestle/workload"
)

// ErrHarnessGone is returned by Run when the control stream ends.
var ErrHarnessGone = errors.New("the harness is gone: standard input was closed")

// Options identifies the run and the client process to execute.
type Options struct {
	Plan      scenarios.Plan
	Name      string    // process name, as in the plan
	Dir       string    // the run directory
	Addresses []string  // host:port of each broker, broker-1 first; an element may be a comma-separated list
	Control   io.Reader // commands from the harness, one per line

	// Connect creates the protocol client for the target. The client passes its events to
	// report, which is safe for concurrent use and never blocks.
	Connect func(client string, config workload.ClientConfig, report func(workload.Event)) (workload.Client, error)
}

// Run runs the client process o.Name until it is asked to stop. Canceling ctx stops it
// gracefully. Every returned error is a harness error.
func Run(ctx context.Context, o Options) error {
	brokers, err := o.brokers()
	if err != nil {
		return err
	}
	config, err := o.Plan.Client(o.Name)
	if err != nil {
		return err
	}
	files, m, err := open(o.Dir, o.Name, config, o.Plan.Hider())
	if err != nil {
		return err
	}
	defer files.close()
	box := newMailbox()
	wants := config.ClientConfig(brokers)
	wants.Discovery, wants.Idempotent = o.Plan.Workload.Discovery, o.Plan.Workload.Idempotent
	wants.NeedsKeys = o.Plan.Workload.NeedsKeys()
	wants.Certificates = systems.CertificateDir(o.Plan.Target, o.Dir)
	if wants.Channel != "" {
		lines, err := workload.ParseConsumerLines(files.past)
		if err != nil {
			return err // not expected: open has parsed the same lines
		}
		for _, l := range lines {
			wants.Consumed = append(wants.Consumed, l.Position)
		}
	}
	wants.Topic = o.Plan.Workload.Topic
	watch := &cpuWatch{name: o.Name, hasProgram: o.Plan.HasClientProgram()}
	if !o.Plan.Demands().HasService { // such a run skips time, and judges only the service
		watching, stop := context.WithCancel(ctx)
		defer stop()
		go watch.run(watching, files.history)
	}
	c, err := o.connect(ctx, wants, func(e workload.Event) {
		watch.observe(e)
		box.put(e)
	})
	if err != nil && errors.Is(err, ctx.Err()) {
		return nil // stopped while its client program was starting
	}
	if err != nil {
		return fmt.Errorf("%s: create the client: %w", o.Name, err)
	}
	work := func() error { return run(ctx, m, c, files, box, o.Control) }
	if program, ok := c.(*external.Client); ok {
		return o.superviseProgram(program, work)
	}
	if own, ok := c.(serviceClient); ok {
		defer own.Close()
	}
	return work()
}

// brokers returns the addresses as broker-1, broker-2 and so on. The list is rotated for
// each producer, so that producers do not all connect to the same broker first.
func (o Options) brokers() ([]workload.Broker, error) {
	var list []workload.Broker
	for _, several := range o.Addresses {
		for address := range strings.SplitSeq(several, ",") {
			if _, _, err := net.SplitHostPort(address); err != nil {
				return nil, fmt.Errorf("%s: address of broker-%d: %w", o.Name, len(list)+1, err)
			}
			one := workload.Broker{Name: fmt.Sprintf("broker-%d", len(list)+1), Address: address}
			if running := o.Plan.Target.Running; len(running) > len(list) {
				one.Known = running[len(list)].Address
			}
			list = append(list, one)
		}
	}
	if o.Plan.Target.Absent() {
		return nil, nil
	}
	if len(list) == 0 {
		return nil, fmt.Errorf("%s: at least one broker address is required", o.Name)
	}
	if number, err := workload.ProducerNumber(o.Name); err == nil {
		first := (number - 1) % len(list)
		list = slices.Concat(list[first:], list[:first])
	}
	return list, nil
}

// fallible is a client that depends on a program of the user's.
type fallible interface {
	Failed() <-chan struct{}
	Err() error
}

// run is the process's main loop. It performs all the writes and sends that one event
// causes before it handles the next event.
func run(ctx context.Context, m workload.Machine, c workload.Client, b *clientFiles, box *mailbox, control io.Reader) error {
	commands, problems := readCommands(control)
	ended := ctx.Done()
	var failed <-chan struct{}
	program, isProgram := c.(fallible)
	if isProgram {
		failed = program.Failed()
	}
	timer := time.NewTimer(0)
	defer timer.Stop()
	var fx workload.Effects
	pending := []workload.Event{{Kind: workload.EvStart}}
	for {
		for _, e := range pending {
			fx.Reset()
			m.Step(stream.Now(), e, &fx)
			done, err := b.execute(fx.List, c)
			if done || err != nil {
				return err
			}
		}
		pending = pending[:0]
		if deadline, ok := m.NextDeadline(); ok {
			timer.Reset(time.Duration(deadline - stream.Now()))
		}
		select {
		case <-box.filled:
			pending = box.take()
		case <-timer.C:
			pending = append(pending, workload.Event{Kind: workload.EvTimer})
		case command := <-commands:
			word, argument, _ := strings.Cut(command, " ")
			switch word {
			case "hush":
				t, err := strconv.ParseInt(argument, 10, 64)
				if err != nil {
					return fmt.Errorf("standard input: invalid time %.40q in a hush command: must be an integer number of nanoseconds", argument)
				}
				pending = append(pending, workload.Event{Kind: workload.EvSilence, Until: t})
			case "send", "skip", "rush", "rush-long", "flood":
				n, err := strconv.Atoi(argument)
				if err != nil || n < 0 {
					return fmt.Errorf("standard input: invalid count %.40q in a %s command: must be a whole number", argument, word)
				}
				kind := map[string]workload.EventKind{
					"send": workload.EvCredit, "skip": workload.EvSkip, "rush": workload.EvRush, "rush-long": workload.EvRushLong, "flood": workload.EvFlood,
				}[word]
				pending = append(pending, workload.Event{Kind: kind, Count: n})
			case "malformed":
				n, err := strconv.Atoi(argument)
				if err != nil || !workload.Malformed(n).Valid() {
					return fmt.Errorf("standard input: invalid body %.40q in a malformed command: must be 0, 1 or 2", argument)
				}
				pending = append(pending, workload.Event{Kind: workload.EvMalformed, Count: n})
			case "quit":
				c.Stop()
			default:
				kind, known := plainCommands[word]
				if !known {
					return fmt.Errorf("standard input: unknown command %.40q: must be hush, send, skip, rush, rush-long, flood, malformed, twice, first-copy, second-copy, hold, release, postpone, resume, probe, drain or quit", command)
				}
				pending = append(pending, workload.Event{Kind: kind})
			}
		case err := <-problems:
			return err
		case <-failed:
			return program.Err()
		case <-ended:
			ended = nil
			c.Stop()
		}
	}
}

// readCommands returns a channel of the lines read from control, and a channel for the
// error that ends the stream.
func readCommands(control io.Reader) (<-chan string, <-chan error) {
	commands, problems := make(chan string), make(chan error, 1)
	go func() {
		lines := bufio.NewScanner(control)
		for lines.Scan() {
			commands <- lines.Text()
		}
		if err := lines.Err(); err != nil {
			problems <- fmt.Errorf("read standard input: %w", err)
			return
		}
		problems <- ErrHarnessGone
	}()
	return commands, problems
}

// plainCommands gives the event of each command that has no argument.
var plainCommands = map[string]workload.EventKind{
	"twice": workload.EvTwice, "first-copy": workload.EvFirstCopy, "second-copy": workload.EvSecondCopy,
	"hold": workload.EvHold, "release": workload.EvRelease, "drain": workload.EvDrain,
	"postpone": workload.EvPostpone, "resume": workload.EvResume, "probe": workload.EvProbe,
}
