package artemis

import (
	"context"
	"errors"
	"fmt"

	"github.com/Azure/go-amqp"

	"pestle/systems/adapter"
	"pestle/systems/internal/secure"
	"pestle/systems/target"
	"pestle/workload"
)

// link is an AMQP connection with one session. A producer's link also has a sender.
type link struct {
	conn    *amqp.Conn
	session *amqp.Session
	sender  *amqp.Sender
}

// Close implements io.Closer.
func (l *link) Close() error { return l.conn.Close() }

func dial(ctx context.Context, name string, to secure.Endpoint) (*link, error) {
	conn, err := logIn(ctx, name, to)
	if err != nil {
		return nil, err
	}
	session, err := conn.NewSession(ctx, nil)
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return &link{conn: conn, session: session}, nil
}

type producer struct {
	line    adapter.Line[*link]
	durable bool
}

func (s System) open(config workload.ClientConfig, report func(workload.Event), durable bool) workload.Client {
	if config.Channel != "" {
		return adapter.Implementing(adapter.NewConsumer(config, report, s.read), target.Requeue)
	}
	p := &producer{durable: durable}
	p.line = adapter.Line[*link]{Links: adapter.NewLinks(report), Brokers: config.Brokers, Dial: func(ctx context.Context, to workload.Broker) (*link, error) {
		l, err := dial(ctx, config.Name, secure.Broker(to, s.Auth))
		if err != nil {
			return nil, err
		}
		if l.sender, err = l.session.NewSender(ctx, "", nil); err != nil { // no fixed target: each message carries its own address
			return nil, errors.Join(err, l.Close())
		}
		return l, nil
	}}
	return adapter.Implementing(adapter.NewProducer(report, p.publish))
}

func (p *producer) publish(ctx context.Context, e workload.Effect) ([]string, error) {
	l, generation, err := p.line.Get(ctx)
	if err != nil {
		return nil, err
	}
	one := e.Sends[0]
	name := fmt.Sprintf("%s:%d", one.ID, one.Try)
	receipt, err := l.sender.SendWithReceipt(ctx, &amqp.Message{
		Header:     &amqp.MessageHeader{Durable: p.durable},
		Properties: &amqp.MessageProperties{MessageID: name, To: &e.Topic}, Data: [][]byte{one.Body},
	}, nil)
	var state amqp.DeliveryState
	if err == nil {
		state, err = receipt.Wait(ctx)
	}
	if err != nil {
		p.line.Lost(generation, err)
		return nil, err
	}
	if err := outcome(state); err != nil {
		return nil, err
	}
	return []string{name}, nil
}

// outcome interprets how the broker settled a send. Artemis also rejects a message after an
// exception in its journal, when the message may be stored, so only rejections that come
// before the routing count as refusals.
func outcome(state amqp.DeliveryState) error {
	switch state := state.(type) {
	case *amqp.StateAccepted:
		return nil
	case *amqp.StateRejected:
		if state.Error == nil {
			break
		}
		err := fmt.Errorf("rejected: %s: %s", state.Error.Condition, state.Error.Description)
		if c := state.Error.Condition; c == amqp.ErrCondUnauthorizedAccess || c == amqp.ErrCondNotFound || c == amqp.ErrCondResourceLimitExceeded {
			return adapter.Refused(err)
		}
		return err
	}
	return fmt.Errorf("not accepted: %T", state)
}

// read implements adapter.Read. The broker pushes deliveries, at most c.InFlight at a time.
func (s System) read(ctx context.Context, c *adapter.Consumer, to workload.Broker) error {
	l, err := dial(ctx, c.Name, secure.Broker(to, s.Auth))
	if err != nil {
		return err
	}
	defer l.Close()
	from, err := l.session.NewReceiver(ctx, c.Topic+"::"+queueOf(c.Topic, c.Channel), &amqp.ReceiverOptions{Credit: int32(c.InFlight)})
	if err != nil {
		return err
	}
	c.Up(to.Name)
	for {
		m, err := from.Receive(ctx, nil)
		if ctx.Err() != nil {
			<-c.Settled()
			return nil
		}
		if err != nil {
			return err
		}
		d := workload.Delivery{Attempts: 1, Body: m.GetData()}
		if m.Header != nil { // a missing header means a delivery count of 0
			d.Attempts += int(m.Header.DeliveryCount)
		}
		if m.Properties != nil {
			d.Position, _ = m.Properties.MessageID.(string)
		}
		c.Deliver(d,
			func(ctx context.Context, e workload.Effect) error { return answer(ctx, from, m, e) })
	}
}

func answer(ctx context.Context, from *amqp.Receiver, m *amqp.Message, e workload.Effect) error {
	switch e.Kind {
	case workload.FxFinish:
		return from.AcceptMessage(ctx, m)
	case workload.FxRequeue:
		return from.ModifyMessage(ctx, m, &amqp.ModifyMessageOptions{DeliveryFailed: true}) // DeliveryFailed increments the delivery count
	}
	return nil // a touch does nothing: Artemis has no message timeout to extend
}
