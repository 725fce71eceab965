// Package sender gives inputs to an application under test as its callers do: through a program
// of the user's, or in HTTP requests. It reports each try as accepted, refused or unknown, and
// never repeats one; the producer does that.
//
//	env := config.Environment() // in the harness, which knows the addresses
//
//	client, err := sender.Open(application, os.Getenv(sender.Variable), report) // in a producer
//	defer client.Close()
//	client.Carry(effect)
package sender

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"sync"
	"time"

	"pestle/internal/curl"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/adapter"
	"pestle/workload"
)

// Variable is the environment variable in which a producer gets its Config.
const Variable = "PESTLE_SENDER"

// Config is application.send with the run's values in place of the application's placeholders.
type Config struct {
	Requests []Request // one for each instance that takes requests
	Before   []string  // the commands of application.send.http.before
	Command  systems.Command
	Answered string // path of a file that exists once the command has answered any producer
}

// Environment returns the Config as NAME=value.
func (c Config) Environment() string {
	text, _ := json.Marshal(c) // strings and numbers cannot fail
	return Variable + "=" + string(text)
}

// Client is the client of a producer.
type Client struct {
	workload.Client
	stop    context.CancelFunc
	running sync.WaitGroup
	failed  chan struct{}
	err     error
}

// Open returns a client for the application, given the value of Variable.
func Open(a *scenarios.Application, variable string, report func(workload.Event)) (*Client, error) {
	var config Config
	if json.Unmarshal([]byte(variable), &config) != nil || len(config.Requests)+len(config.Command.Args) == 0 {
		return nil, fmt.Errorf("%s does not say how to send inputs; start this plan with pestle run", Variable)
	}
	before, err := curl.ParseAll(config.Before)
	if err != nil {
		return nil, fmt.Errorf("application.send.http.before: %w", err)
	}
	ctx, stop := context.WithCancel(context.Background())
	c := &Client{stop: stop, failed: make(chan struct{})}
	var send func(context.Context, workload.Effect) ([]string, error)
	if a.Send.HTTP != nil {
		send = newCaller(*a.Send.HTTP, a.Input, config.Requests, before).send
	} else {
		p := &program{Config: config, within: time.Duration(a.Send.AnswerWithin), log: os.Stderr, inputs: make(chan input)}
		send = func(ctx context.Context, e workload.Effect) ([]string, error) { return nil, p.send(ctx, e) }
		c.running.Go(func() {
			if c.err = p.supervise(ctx); c.err != nil {
				close(c.failed)
			}
		})
	}
	c.Client = adapter.NewProducer(report, func(try context.Context, e workload.Effect) ([]string, error) {
		try, cancel := context.WithCancel(try)
		defer cancel()
		defer context.AfterFunc(ctx, cancel)()
		return send(try, e)
	})
	return c, nil
}

// Stop implements workload.Client. The tries in progress end as unknown.
func (c *Client) Stop() {
	c.Client.Stop()
	c.stop()
}

// Failed is closed if the user's program cannot be used. Err then says why.
func (c *Client) Failed() <-chan struct{} { return c.failed }

// Err may be called once Failed is closed.
func (c *Client) Err() error { return fmt.Errorf("application.send.command %w", c.err) }

// Close ends the user's program, and waits for it.
func (c *Client) Close() {
	c.stop()
	c.running.Wait()
}
