package rabbitmq

import (
	"context"
	"errors"
	"fmt"

	"github.com/rabbitmq/amqp091-go"

	"pestle/systems"
	"pestle/systems/internal/secure"
)

// This file implements side topics. A side topic is an exchange and a queue of the same name.

var _ systems.TopicAdmin = (*System)(nil)

// CollidingNames implements systems.TopicAdmin. RabbitMQ replaces or drops punctuation when
// it names a queue's directory.
func (*System) CollidingNames(base string) (a, b string) { return base + ".x", base + "_x" }

// CreateTopic implements systems.TopicAdmin.
func (s *System) CreateTopic(ctx context.Context, n systems.Node, topic string) error {
	return s.withChannel(ctx, n, func(c *amqp091.Channel) error {
		if err := s.declareExchange(c, topic, nil); err != nil {
			return err
		}
		return s.declareBound(c, topic, topic, s.queueArguments(nil))
	})
}

// DeleteTopic implements systems.TopicAdmin.
func (s *System) DeleteTopic(ctx context.Context, n systems.Node, topic string) error {
	s.deleted.Store(topic, true)
	return s.withChannel(ctx, n, func(c *amqp091.Channel) error {
		if _, err := c.QueueDelete(topic, false, false, false); err != nil {
			return err
		}
		return c.ExchangeDelete(topic, false, false)
	})
}

// ListTopics implements systems.TopicAdmin.
func (*System) ListTopics(ctx context.Context, n systems.Node) (names []string, err error) {
	var queues []struct{ Name string }
	if err := listInVHost(ctx, n, "queues", &queues); err != nil {
		return nil, errors.New(err.Error()) // an HTTP error of a starting node is not a refusal
	}
	for _, q := range queues {
		names = append(names, q.Name)
	}
	return names, nil
}

// PublishTo implements systems.TopicAdmin.
func (s *System) PublishTo(ctx context.Context, n systems.Node, topic string, bodies []string) error {
	l, err := dial("harness", secure.Node(n))
	if err != nil {
		return err
	}
	defer l.Close()
	return l.call(ctx, func(c *amqp091.Channel) error {
		if err := c.Confirm(false); err != nil {
			return err
		}
		for _, body := range bodies {
			m := amqp091.Publishing{MessageId: "side", Body: []byte(body), DeliveryMode: amqp091.Persistent}
			sent, err := c.PublishWithDeferredConfirmWithContext(ctx, topic, "", true, false, m)
			if err != nil {
				return err
			}
			if !sent.Wait() {
				return fmt.Errorf("a message for %s was not confirmed", topic)
			}
			if l.wasReturned(m.MessageId) {
				return fmt.Errorf("a message for %s was not routed to any queue", topic)
			}
		}
		return nil
	})
}

// ReadTopic implements systems.TopicAdmin. It acknowledges the messages, so that a later
// read does not depend on when they would be requeued.
func (s *System) ReadTopic(ctx context.Context, n systems.Node, topic string) (bodies []string, err error) {
	err = s.withChannel(ctx, n, func(c *amqp091.Channel) error {
		for {
			d, more, err := c.Get(topic, false)
			if err != nil || !more {
				return err
			}
			bodies = append(bodies, string(d.Body))
			if err := d.Ack(false); err != nil {
				return err
			}
		}
	})
	return bodies, err
}
