package rabbitmq

import (
	"context"

	"github.com/rabbitmq/amqp091-go"

	"pestle/systems"
	"pestle/systems/internal/existing"
)

// Join implements existing.Host. It binds a new queue to the exchange, with an empty routing key.
func (s *System) Join(ctx context.Context, n systems.Node, topic, channel string) error {
	s.created.Store(subscription{topic, channel}, true)
	err := s.withChannel(ctx, n, func(c *amqp091.Channel) error { return s.declare(c, topic, channel, true) })
	if hasCode(err, amqp091.NotFound) || hasCode(err, amqp091.AccessRefused) {
		return existing.Unusable(topic, err)
	}
	if err != nil {
		return err
	}
	return s.copyPolicy(ctx, n, topic, channel)
}

// Leave implements systems.Leaver.
func (s *System) Leave(ctx context.Context, n systems.Node, topic, channel string) error {
	return s.withChannel(ctx, n, func(c *amqp091.Channel) error {
		for _, queue := range s.channelQueues(topic, channel) {
			if _, err := c.QueueDelete(queue, false, false, false); err != nil {
				return err
			}
		}
		return s.removePolicy(ctx, n, topic, channel)
	})
}
