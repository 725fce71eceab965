package rabbitmq

import (
	"maps"

	"github.com/rabbitmq/amqp091-go"
)

// This file implements the setting dead_lettering, with the usual topology for delayed retries. Each
// channel has a delay queue without consumers, and the two queues dead-letter to each other:
//
//	exchange → delay queue → (expired) → the channel's queue → (rejected) → delay queue
//
// Every message is thus forwarded at least once, and a requeue forwards it twice more.

// delayMillis is how long a message stays in a delay queue.
const delayMillis = 100

// forwardingArgs makes a node repeat an unconfirmed forward after 5 s. The default of three
// minutes is longer than a run waits for progress.
const forwardingArgs = " dead_letter_worker_publisher_confirm_timeout 5000"

// forwards reports whether channels have delay queues. Only quorum queues forward at least once.
func (s *System) forwards() bool {
	strategy := s.Settings["dead_lettering"]
	return strategy == "at-most-once" || strategy == "at-least-once" && s.quorum()
}

func delayQueueOf(queue string) string { return "delay:" + queue }

// channelQueues returns the queues that hold a channel's messages, in the order in which a message
// passes them.
func (s *System) channelQueues(topic, channel string) []string {
	queue := s.queueName(topic, channel)
	if s.forwards() && !s.isLiteral(topic, channel) {
		return []string{delayQueueOf(queue), queue}
	}
	return []string{queue}
}

// declareForwarding creates a channel's queue and its delay queue, and binds the latter.
func (s *System) declareForwarding(c *amqp091.Channel, topic, queue string, how amqp091.Table) error {
	forwardingTo := func(next string) amqp091.Table {
		args := s.queueArguments(how)
		args["x-dead-letter-exchange"], args["x-dead-letter-routing-key"] = "", next
		if s.quorum() {
			args["x-dead-letter-strategy"], args["x-overflow"] = s.Settings["dead_lettering"], "reject-publish"
		}
		return args
	}
	delay := delayQueueOf(queue)
	if _, err := c.QueueDeclare(queue, true, false, false, false, forwardingTo(delay)); err != nil {
		return err
	}
	expiring := amqp091.Table{"x-message-ttl": delayMillis}
	maps.Copy(expiring, forwardingTo(queue))
	return s.declareBound(c, topic, delay, expiring)
}

// rejections returns how often a consumer has rejected a message into a dead-letter exchange.
func rejections(d amqp091.Delivery) (total int) {
	deaths, _ := d.Headers["x-death"].([]any)
	for _, entry := range deaths {
		if death, _ := entry.(amqp091.Table); death["reason"] == "rejected" {
			count, _ := death["count"].(int64)
			total += int(count)
		}
	}
	return total
}
