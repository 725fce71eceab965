// Package sender gives inputs to an application under test as its callers do: through a program
// of the user's, or in HTTP requests. It reports each try as accepted, refused or unknown, and
// never repeats one; the producer does that.
//
//	env := config.Environment() // in the harness, which knows the addresses
//
//	s, err := sender.Open(application, os.Getenv(sender.Variable)) // in a producer
//	defer s.Close()
//	returned, refused, err := s.Send(ctx, effect)
package sender

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"pestle/internal/curl"
	"pestle/internal/processgroup"
	"pestle/services"
	"pestle/workload"
)

// Variable is the environment variable in which a producer gets its Config.
const Variable = "PESTLE_SENDER"

// Config is application.send with the run's values in place of the application's placeholders.
type Config struct {
	Requests []Request // one for each instance that takes requests
	Before   []string  // the commands of application.send.http.before
	Command  processgroup.Invocation
	Answered string // path of a file that exists once the command has answered any producer
}

// Environment returns the Config as NAME=value.
func (c Config) Environment() string {
	text, _ := json.Marshal(c) // strings and numbers cannot fail
	return Variable + "=" + string(text)
}

// Sender sends the inputs of one producer.
type Sender struct {
	send    func(context.Context, workload.Effect) ([]string, error)
	stopped context.Context
	stop    context.CancelFunc
	running sync.WaitGroup
	failed  chan struct{}
	err     error
}

// Open returns a Sender for the application, given the value of Variable.
func Open(a *services.Application, variable string) (*Sender, error) {
	var config Config
	if json.Unmarshal([]byte(variable), &config) != nil || len(config.Requests)+len(config.Command.Args) == 0 {
		return nil, fmt.Errorf("%s does not say how to send inputs; start this plan with pestle run", Variable)
	}
	before, err := curl.ParseAll(config.Before)
	if err != nil {
		return nil, fmt.Errorf("application.send.http.before: %w", err)
	}
	ctx, stop := context.WithCancel(context.Background())
	c := &Sender{stopped: ctx, stop: stop, failed: make(chan struct{})}
	if a.Send.HTTP != nil {
		c.send = newCaller(*a.Send.HTTP, a.Input, config.Requests, before).send
	} else {
		p := &program{Config: config, within: time.Duration(a.Send.AnswerWithin), log: os.Stderr, inputs: make(chan input)}
		c.send = func(ctx context.Context, e workload.Effect) ([]string, error) { return nil, p.send(ctx, e) }
		c.running.Go(func() {
			if c.err = p.supervise(ctx); c.err != nil {
				close(c.failed)
			}
		})
	}
	return c, nil
}

// Send makes one try, and may be called concurrently. It returns the id that the service has returned, if any.
// An error without refused leaves the outcome unknown.
func (c *Sender) Send(ctx context.Context, e workload.Effect) (returned []string, refused bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.stopped, cancel)()
	returned, err = c.send(ctx, e)
	_, refused = errors.AsType[refusal](err)
	return returned, refused, err
}

// Stop ends the tries in progress as unknown.
func (c *Sender) Stop() { c.stop() }

// Failed is closed if the user's program cannot be used. Err then says why.
func (c *Sender) Failed() <-chan struct{} { return c.failed }

// Err may be called once Failed is closed.
func (c *Sender) Err() error { return fmt.Errorf("application.send.command %w", c.err) }

// Close ends the user's program, and waits for it.
func (c *Sender) Close() {
	c.stop()
	c.running.Wait()
}
