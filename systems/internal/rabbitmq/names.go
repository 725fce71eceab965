package rabbitmq

import (
	"cmp"
	"strings"

	"github.com/rabbitmq/amqp091-go"

	"pestle/systems/target"
)

// This file applies the literal names of an application under test.

// queueName returns the queue from which a channel's consumers read.
func (s *System) queueName(topic, channel string) string {
	if s.isLiteral(topic, channel) {
		return s.NamesOf(topic).Queue
	}
	return queueOf(topic, channel)
}

// isLiteral reports whether the application names a channel's queue. It may declare that queue
// too, so the target's settings do not apply to it.
func (s *System) isLiteral(topic, channel string) bool {
	names := s.NamesOf(topic)
	return names.Queue != "" && names.Channel == channel
}

// channelOf returns the channel of a topic that reads a queue, if there is one.
func (s *System) channelOf(topic, queue string) (channel string, ok bool) {
	if names := s.NamesOf(topic); names.Queue == queue {
		return names.Channel, true
	}
	return strings.CutPrefix(queue, queueOf(topic, ""))
}

func bindingKey(names target.Names) string {
	if names.ExchangeType == amqp091.ExchangeTopic {
		return cmp.Or(names.RoutingKey, "#")
	}
	return names.RoutingKey
}
