package rabbitmq

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/rabbitmq/amqp091-go"

	"pestle/systems/adapter"
	"pestle/systems/internal/secure"
	"pestle/systems/target"
	"pestle/workload"
)

const (
	dialTimeout = 3 * time.Second
	heartbeat   = 5 * time.Second

	// returnBuffer is the capacity for unroutable messages that RabbitMQ has returned. It
	// exceeds the number of pending sends.
	returnBuffer = 4096
)

// link is an AMQP connection with a single AMQP channel.
type link struct {
	*amqp091.Channel
	conn *amqp091.Connection

	mu       sync.Mutex
	returns  chan amqp091.Return
	unrouted map[string]bool // IDs of messages that RabbitMQ returned as unroutable
}

// wasReturned reports whether a confirmed message reached no queue. RabbitMQ returns an
// unroutable message before it confirms it.
func (l *link) wasReturned(message string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.returns) > 0 {
		l.unrouted[(<-l.returns).MessageId] = true
	}
	defer delete(l.unrouted, message)
	return l.unrouted[message]
}

// Close implements io.Closer.
func (l *link) Close() error { return l.conn.CloseDeadline(time.Now().Add(dialTimeout)) }

// call runs a callback that makes blocking AMQP requests. The library's requests take no
// context, so the connection is closed if ctx ends before they return.
func (l *link) call(ctx context.Context, requests func(*amqp091.Channel) error) error {
	defer context.AfterFunc(ctx, func() { _ = l.Close() })() // the pending request reports the error
	return requests(l.Channel)
}

func dial(name string, to secure.Endpoint) (*link, error) {
	conn, err := dialAMQP(name, to)
	if err != nil {
		return nil, err
	}
	l := &link{conn: conn, unrouted: map[string]bool{}}
	if l.Channel, err = conn.Channel(); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	l.returns = l.NotifyReturn(make(chan amqp091.Return, returnBuffer))
	return l, nil
}

func (s *System) open(config workload.ClientConfig, report func(workload.Event)) workload.Client {
	if config.Channel != "" {
		return adapter.Implementing(adapter.NewConsumer(config, report, s.read), target.Requeue)
	}
	p := &producer{persistent: s.Settings["messages"] == "persistent", names: s.NamesOf(config.Topic)}
	p.line = adapter.Line[*link]{Links: adapter.NewLinks(report), Brokers: config.Brokers, Dial: func(ctx context.Context, to workload.Broker) (*link, error) {
		l, err := dial(config.Name, secure.Broker(to, s.Auth))
		if err != nil {
			return nil, err
		}
		if err := l.call(ctx, func(c *amqp091.Channel) error { return c.Confirm(false) }); err != nil {
			_ = l.Close() // return the earlier error, not that of Close
			return nil, err
		}
		return l, nil
	}}
	return adapter.Implementing(adapter.NewProducer(report, p.publish))
}

type producer struct {
	line       adapter.Line[*link]
	persistent bool
	names      target.Names
}

func (p *producer) publish(ctx context.Context, e workload.Effect) ([]string, error) {
	l, generation, err := p.line.Get(ctx)
	if err != nil {
		return nil, err
	}
	one := e.Sends[0]
	m := amqp091.Publishing{MessageId: fmt.Sprintf("%s:%d", one.ID, one.Try), Body: one.Body, ContentType: p.names.ContentType}
	if p.persistent {
		m.DeliveryMode = amqp091.Persistent
	}
	// Set the mandatory flag, or RabbitMQ would silently confirm a message that reached no
	// queue.
	sent, err := l.PublishWithDeferredConfirmWithContext(ctx, e.Topic, p.names.RoutingKey, true, false, m)
	if err != nil {
		p.line.Lost(generation, err)
		return nil, err
	}
	select {
	case <-sent.Done():
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if !sent.Acked() { // a nack or a lost connection; the library does not distinguish them
		if l.IsClosed() {
			p.line.Lost(generation, amqp091.ErrClosed)
		}
		return nil, errors.New("not confirmed")
	}
	if l.wasReturned(m.MessageId) {
		return nil, adapter.Refused(errors.New("NO_ROUTE: the message was not routed to any queue"))
	}
	return []string{m.MessageId}, nil
}

// read implements adapter.Read. The broker pushes deliveries, at most c.InFlight at a time.
func (s *System) read(ctx context.Context, c *adapter.Consumer, to workload.Broker) error {
	l, err := dial(c.Name, secure.Broker(to, s.Auth))
	if err != nil {
		return err
	}
	defer l.Close()
	lost := l.NotifyClose(make(chan *amqp091.Error, 1))
	var deliveries <-chan amqp091.Delivery
	err = l.call(ctx, func(channel *amqp091.Channel) (err error) {
		if s.queueMissing.Load() { // declaring a queue that exists would repair a lost binding
			if err := s.declare(channel, c.Topic, c.Channel, false); err != nil {
				return err
			}
		}
		if err := channel.Qos(c.InFlight, 0, false); err != nil {
			return err
		}
		deliveries, err = channel.Consume(s.queueName(c.Topic, c.Channel), c.Name, false, false, false, false, nil)
		s.queueMissing.Store(hasCode(err, amqp091.NotFound))
		return err
	})
	if err != nil {
		return err
	}
	c.Up(to.Name)
	for {
		select {
		case d, more := <-deliveries:
			if !more {
				return whyEnded(lost)
			}
			c.Deliver(workload.Delivery{Position: d.MessageId, Attempts: attempts(d) + rejections(d), Body: d.Body},
				func(_ context.Context, e workload.Effect) error { return s.answer(d, e) })
		case <-ctx.Done():
			<-c.Settled()
			return nil
		}
	}
}

// whyEnded returns the reason that a subscription's delivery channel closed. If the AMQP
// channel failed, the library has already sent the error on the given Go channel. Otherwise
// the node sent basic.cancel, because the queue is down or deleted.
func whyEnded(lost <-chan *amqp091.Error) error {
	select {
	case why := <-lost:
		if why != nil {
			return why
		}
	default:
	}
	return errors.New("the node has cancelled the subscription")
}

// attempts returns how many times a message has been delivered. A quorum queue counts
// deliveries; a classic queue only flags a redelivery. Since RabbitMQ 4.3, x-delivery-count
// excludes nacked deliveries, while x-acquired-count includes them.
func attempts(d amqp091.Delivery) int {
	for _, header := range []string{"x-acquired-count", "x-delivery-count"} {
		if before, counted := d.Headers[header].(int64); counted {
			return int(before) + 1
		}
	}
	if d.Redelivered {
		return 2
	}
	return 1
}

func (s *System) answer(d amqp091.Delivery, e workload.Effect) error {
	switch e.Kind {
	case workload.FxFinish:
		return d.Ack(false)
	case workload.FxRequeue:
		return d.Nack(false, !s.forwards())
	}
	return nil // a touch does nothing: RabbitMQ has no message timeout to extend
}
