package pestle

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"pestle/client"
	"pestle/history"
	"pestle/systems/adapter"
	"pestle/systems/internal/secure"
	"pestle/systems/target"
	"pestle/workload"
)

// This file runs the library pestle/client as the workload's client. The library chooses the
// nodes, retries and reconnects by itself.

// Connect implements systems.System.
func (s System) Connect(name string, config workload.ClientConfig, report func(workload.Event)) (workload.Client, error) {
	if name != target.GoLibrary {
		return s.System.Connect(name, config, report)
	}
	token, err := secure.Broker(config.Brokers[0], s.Auth).Token()
	if err != nil {
		return nil, err
	}
	secured, err := secure.SharedConfig(config.Brokers, secure.AuthOf(s.Auth, config.Certificates))
	if err != nil {
		return nil, err
	}
	// The timeouts are shorter than the defaults, so that the faults of a short run exceed them.
	l := &library{ClientConfig: config, cfg: client.Config{
		ClientID: config.Name, TLS: secured, Token: token, MessageTimeout: time.Duration(config.MsgTimeout), Log: slog.New(slog.DiscardHandler),
		Heartbeat: time.Second, DialTimeout: time.Second, MaxBackoff: time.Second, ShutdownTimeout: time.Second,
	}}
	for _, b := range config.Brokers {
		l.cfg.Addresses = append(l.cfg.Addresses, b.Address)
	}
	if config.Channel != "" {
		return adapter.Implementing(adapter.NewConsumer(config, report, l.read), target.Requeue, target.RequeueDelay), nil
	}
	l.links = adapter.NewLinks(report)
	return adapter.Implementing(adapter.NewProducer(report, l.publish), target.Defer), nil
}

type library struct {
	workload.ClientConfig
	cfg client.Config

	// Only a producer uses these.
	links    *adapter.Links
	dialing  sync.Mutex
	producer *client.Client
}

func (l *library) brokerAt(address string) string {
	return l.Brokers[slices.Index(l.cfg.Addresses, address)].Name
}

// dial reports the changes of the connection that does the workload's work, which is up in the
// given state.
func (l *library) dial(ctx context.Context, links *adapter.Links, up client.State) (*client.Client, error) {
	cfg := l.cfg
	cfg.OnState = func(change client.StateChange) {
		switch {
		case change.Channel != l.Channel:
		case change.State == up:
			links.Up(l.brokerAt(change.Address))
		case change.Err != nil:
			links.Down(l.brokerAt(change.Address), change.Err.Error())
		case change.State == client.Disconnected:
			links.Down(l.brokerAt(change.Address), "closed")
		}
	}
	return client.Dial(ctx, cfg)
}

// dialProducer creates the producer's client, unless an earlier send has done so.
func (l *library) dialProducer(ctx context.Context) (err error) {
	l.dialing.Lock()
	defer l.dialing.Unlock()
	if l.producer == nil {
		l.producer, err = l.dial(ctx, l.links, client.Ready)
	}
	return err
}

// publish implements adapter.Publish.
func (l *library) publish(ctx context.Context, e workload.Effect) ([]string, error) {
	if err := l.dialProducer(ctx); err != nil {
		return nil, adapter.Refused(err)
	}
	m := client.Message{Topic: e.Topic, Body: e.Sends[0].Body, Key: e.Sends[0].Key, Delay: time.Duration(e.Delay)}
	if l.Idempotent {
		m.IdempotencyKey = e.Sends[0].ID.String()
	}
	receipt, err := l.producer.Publish(ctx, m)
	if _, ok := errors.AsType[*client.BrokerError](err); ok {
		err = adapter.Because(history.CauseErrorCode, err)
	}
	if errors.Is(err, client.ErrNotStored) {
		err = adapter.Refused(err)
	} else if receipt.Duplicate {
		err = adapter.ErrDuplicate
	}
	return []string{receipt.ID}, err
}

// read implements adapter.Read. The second consumer of a channel uses Fetch, and the others Consume.
func (l *library) read(ctx context.Context, to *adapter.Consumer, _ workload.Broker) error {
	c, err := l.dial(ctx, to.Links, client.Streaming)
	if err != nil {
		return err
	}
	defer c.Close()
	channel := c.Channel(l.Topic, l.Channel)
	if strings.HasSuffix(l.Name, "-2") {
		return l.fetch(ctx, channel, to)
	}
	return channel.Consume(ctx, func(ctx context.Context, d *client.Delivery) error {
		select {
		case <-l.deliver(d, to):
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}, client.Prefetch(l.InFlight))
}

func (l *library) fetch(ctx context.Context, channel client.Channel, to *adapter.Consumer) error {
	for room := to.Room(); room > 0; room = to.Room() {
		batch, err := channel.Fetch(ctx, room, time.Minute)
		if err != nil && ctx.Err() == nil {
			return err
		}
		for _, d := range batch {
			l.deliver(d, to)
		}
	}
	<-to.Settled()
	return nil
}

// deliver passes a message to the workload. The result is closed when the message is answered.
func (l *library) deliver(d *client.Delivery, to *adapter.Consumer) <-chan struct{} {
	answered := make(chan struct{})
	to.Deliver(workload.Delivery{Target: l.brokerAt(d.Address), Position: d.ID, Attempts: d.Attempts, Body: d.Body},
		func(_ context.Context, e workload.Effect) error {
			defer close(answered)
			// The only error is ErrLeaseLost, after which the message is not in flight either.
			if e.Kind == workload.FxRequeue {
				_ = d.Retry(time.Duration(e.Delay))
			} else {
				_ = d.Finish()
			}
			return nil
		})
	return answered
}
