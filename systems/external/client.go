package external

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"pestle/history/stream"
	"pestle/systems/adapter"
	"pestle/systems/target"
	"pestle/workload"
)

// fetchWait is how long a fetch may wait for a message. It is short because a program that
// handles one request at a time cannot finish a delivery meanwhile.
const fetchWait = 50 * time.Millisecond

// Options holds what a program must know beyond the workload's ClientConfig.
type Options struct {
	System   string // the target's kind
	Topic    string // "" means the topic of the ClientConfig
	Settings map[string]string

	// Can lists capabilities that the program has even if it does not list them in hello.
	Can []target.Capability
	// CountsAttempts is true if the checker checks the system's delivery counts. Every
	// delivery must then have one.
	CountsAttempts bool
}

// Client is the workload.Client of a producer or consumer whose library runs in a client
// program. The caller must watch Failed, and call Close when the workload is done.
type Client struct {
	*Pipe
	inner   workload.Client
	options Options

	needsKeys bool // see workload.ClientConfig

	lastError string // the latest error that consumeAndLog has logged

	mu       sync.Mutex
	attempts map[string]int // deliveries of each unfinished position, if the program does not count them
}

// Connect starts a program as the producer or consumer that config describes, and returns
// when the program has answered hello. The error is a *ProtocolError unless ctx is done.
func Connect(ctx context.Context, program Program, o Options, config workload.ClientConfig, report func(workload.Event)) (*Client, error) {
	var onEvent func(Answer)
	if config.Channel != "" {
		onEvent = func(a Answer) { reportEvent(a, report) }
	}
	pipe, err := Start(ctx, program, helloOf(o, config), onEvent)
	if err != nil {
		return nil, err
	}
	c := &Client{Pipe: pipe, options: o, needsKeys: config.NeedsKeys, attempts: map[string]int{}}
	if config.Channel == "" {
		c.inner = adapter.NewProducer(report, c.publish)
		if len(config.Brokers) > 1 {
			go c.watchConnections(config.Brokers, adapter.NewLinks(report))
		}
		return c, nil
	}
	c.inner = adapter.NewConsumer(config, func(e workload.Event) {
		if e.Kind == workload.EvStop {
			_ = c.Close() // lets the program report its last commits; the caller gets the error from its own Close
		}
		report(e)
	}, c.consumeAndLog)
	return c, nil
}

func helloOf(o Options, config workload.ClientConfig) Request {
	hello := &Hello{
		Role: RoleProducer, Name: config.Name, System: o.System, Settings: o.Settings,
		LeaseMS: time.Duration(config.MsgTimeout).Milliseconds(), Certificates: config.Certificates,
	}
	for _, b := range config.Brokers {
		hello.Brokers = append(hello.Brokers, brokerNode(b))
	}
	r := Request{Hello: hello, Topic: cmp.Or(o.Topic, config.Topic)}
	if config.Channel == "" {
		hello.Channels, hello.Idempotent = append([]string{}, config.Channels...), config.Idempotent
		return r
	}
	r.Channel = &config.Channel
	hello.Role, hello.InFlight, hello.AtMostOnce = RoleConsumer, config.InFlight, config.Once
	hello.Consumed = append([]string{}, config.Consumed...)
	return r
}

// reportEvent passes an event to the workload. It ignores events that a later version of
// the protocol may define.
func reportEvent(a Answer, report func(workload.Event)) {
	switch a.Event {
	case EventAssigned:
		// The history has 0 for an unknown round. Kafka's libraries use -1.
		report(workload.Event{Kind: workload.EvAssigned, Position: a.Position, Try: max(a.Round, 0)})
	case EventCommitted:
		report(workload.Event{Kind: workload.EvCommitted, Position: a.Position})
	}
}

// Check implements workload.Limited.
func (c *Client) Check(e workload.Effect) error {
	if e.Kind == workload.FxSend && c.needsKeys && !c.Can(CanOrderingKeys) {
		return c.lacks(CanOrderingKeys)
	}
	for _, need := range adapter.Needs(e) {
		switch need {
		case target.Forget, target.Credit: // Pestle does these without the program
		case target.RequeueDelay: // comes with Requeue
		case target.Defer, target.Batch, target.Requeue, target.Touch:
			if !c.Can(string(need)) && !slices.Contains(c.options.Can, need) {
				return c.lacks(string(need))
			}
		default:
			return fmt.Errorf("%w: the protocol of client programs has no request for %q", errors.ErrUnsupported, need)
		}
	}
	return nil
}

// lacks returns the error for a word that the scenario needs under "can".
func (c *Client) lacks(word string) error {
	return fmt.Errorf("%w: the scenario needs %q, which the client program `%s` does not list under \"can\" in its answer to hello; implement it, or change the scenario",
		errors.ErrUnsupported, word, CommandLine(c.program.Command))
}

// Carry implements workload.Client. It panics on a request that Check refuses.
func (c *Client) Carry(e workload.Effect) {
	if err := c.Check(e); err != nil {
		panic(err)
	}
	c.inner.Carry(e)
}

// Stop implements workload.Client.
func (c *Client) Stop() { c.inner.Stop() }

// publish implements adapter.Publish.
func (c *Client) publish(ctx context.Context, e workload.Effect) ([]string, error) {
	left := func() time.Duration { return time.Duration(e.Deadline - stream.Now()) }
	queued, cancel := context.WithTimeout(ctx, left())
	defer cancel()
	a, err := c.call(ctx, queued, func() Request {
		r := Request{
			Op: OpSend, Topic: e.Topic, Try: fmt.Sprintf("%s.%d", e.Sends[0].ID, e.Sends[0].Try),
			DelayMS: milliseconds(e.Delay), WithinMS: max(1, left().Milliseconds()),
		}
		for _, one := range e.Sends {
			r.Bodies, r.Keys = append(r.Bodies, one.Body), append(r.Keys, one.ID.String())
			if one.Key != "" && c.Can(CanOrderingKeys) {
				r.OrderingKeys = append(r.OrderingKeys, one.Key)
			}
		}
		return r
	}, nil)
	answer, answered := errors.AsType[*CallError](err)
	if answered {
		err = adapter.Because(answer.Cause, err)
	}
	if answered && answer.Refused || errors.Is(err, ErrNotSent) {
		return nil, adapter.Refused(err)
	}
	if err == nil && a.Duplicate {
		err = adapter.ErrDuplicate
	}
	return a.Positions, err
}

func milliseconds(ns int64) *int64 { return new(time.Duration(ns).Milliseconds()) }

// consumeAndLog implements adapter.Read. It logs the program's errors, because the history has
// none for a consumer that never connects.
func (c *Client) consumeAndLog(ctx context.Context, consumer *adapter.Consumer, to workload.Broker) error {
	err := c.consume(ctx, consumer, to)
	if answer, ok := errors.AsType[*CallError](err); ok && answer.Text != c.lastError {
		c.lastError = answer.Text
		c.process.stderr.note("pestle: the client program cannot read from " + to.Name + ": " + answer.Text)
	}
	return err
}

// consume reads from one broker until the connection is lost. A fetch has no timeout, because
// the program's silence is limited instead.
func (c *Client) consume(ctx context.Context, consumer *adapter.Consumer, to workload.Broker) error {
	if _, err := c.Call(ctx, Request{Op: OpOpen, Broker: new(brokerNode(to))}); err != nil {
		return err
	}
	consumer.Up(to.Name)
	// Deliveries and events must reach the history in the order in which they were written.
	deliver := func(a Answer, asked int64) error {
		for _, d := range a.Deliveries {
			if d.Attempts == 0 && c.options.CountsAttempts {
				return errors.New(`a delivery has no "attempts"; this system counts deliveries, and Pestle checks the count`)
			}
			consumer.Deliver(workload.Delivery{Target: d.Broker, Position: d.Position, Attempts: c.attemptsOf(d), Body: d.Body, AskedAt: asked}, c.responder(d))
		}
		return nil
	}
	for room := consumer.Room(); room > 0; room = consumer.Room() {
		began := time.Now()
		asked := stream.Now() // a large answer can take much of its messages' timeout
		fetch := func() Request { return Request{Op: OpFetch, Most: room, WaitMS: fetchWait.Milliseconds()} }
		a, err := c.call(ctx, ctx, fetch, func(a Answer) error { return deliver(a, asked) })
		if err != nil && ctx.Err() == nil {
			return err
		}
		if len(a.Deliveries) == 0 { // do not spin if the program ignores wait_ms
			time.Sleep(fetchWait/5 - time.Since(began))
		}
	}
	<-consumer.Settled()
	return nil
}

// attemptsOf returns the delivery count of a message. The workload needs one even if the
// system has none, or it would requeue the same message forever.
func (c *Client) attemptsOf(d Delivery) int {
	if d.Attempts > 0 {
		return d.Attempts
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.attempts[d.Position]++
	return c.attempts[d.Position]
}

// responder returns the function that finishes, requeues or touches a delivery. The function
// has no timeout, because a log's consumer that misses one finish can never commit again.
func (c *Client) responder(d Delivery) adapter.Answer {
	handle, position := d.Handle, d.Position
	return func(_ context.Context, e workload.Effect) error {
		r := Request{Op: OpFinish, Handle: handle}
		switch e.Kind {
		case workload.FxRequeue:
			r.Op, r.DelayMS = OpRequeue, milliseconds(e.Delay)
		case workload.FxTouch:
			r.Op = OpTouch
		default:
			c.mu.Lock()
			delete(c.attempts, position)
			c.mu.Unlock()
		}
		_, err := c.Call(context.Background(), r)
		return err
	}
}
