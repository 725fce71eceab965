package rabbitmq

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/rabbitmq/amqp091-go"

	"pestle/internal/failed"
	"pestle/systems"
	"pestle/systems/internal/deadletter"
)

// This file looks for an application's inputs among its dead letters.

var _ systems.Locator = (*System)(nil)

// listedQueue is a queue as the management API lists it.
type listedQueue struct {
	Name, Type string
	Exclusive  bool // reading it would put an error into the broker's log
	Arguments  map[string]any
	Policy     map[string]any `json:"effective_policy_definition"`
}

// Locate implements systems.Locator. It finds only dead letters, and needs the management API.
func (s *System) Locate(ctx context.Context, n systems.Node, idsIn func([]byte) []string) (found []systems.Location, err error) {
	var queues []listedQueue
	if err := listInVHost(ctx, n, "queues", &queues); err != nil {
		return nil, err
	}
	for _, q := range queues {
		if q.Type == "stream" && failed.IsPlace(q.Name) {
			err = fmt.Errorf("search the stream %s: %w", q.Name, systems.ErrUnsupported)
		}
		if !q.keepsMessages() {
			continue
		}
		messages, peekErr := s.peekUnattended(ctx, n, q)
		err = cmp.Or(err, peekErr)
		found = append(found, deadLettersIn(q.Name, messages, idsIn)...)
	}
	return found, err
}

// keepsMessages reports whether a queue can be the end of a message's way. One that forwards expired
// messages only delays a retry.
func (q listedQueue) keepsMessages() bool {
	forwards := q.Arguments["x-dead-letter-exchange"] != nil || q.Policy["dead-letter-exchange"] != nil
	return q.Type != "stream" && !q.Exclusive && !forwards
}

// peekUnattended returns the first messages of a queue, unless it has a consumer. They go back to the
// queue when the connection closes.
func (s *System) peekUnattended(ctx context.Context, n systems.Node, queue listedQueue) (messages []amqp091.Delivery, err error) {
	stored, _ := s.peeked.Load(queue.Name)
	seen, _ := stored.(peeked)
	err = s.withChannel(ctx, n, func(c *amqp091.Channel) error {
		q, err := c.QueueDeclarePassive(queue.Name, true, false, false, false, nil)
		if err != nil || q.Consumers > 0 {
			return err
		}
		if queue.Type != "quorum" || q.Messages != len(seen.waiting) {
			err = seen.read(c, queue.Name)
			s.peeked.Store(queue.Name, seen)
		}
		messages = slices.Concat(seen.waiting, seen.spent)
		return err
	})
	return messages, err
}

// peeked is what the harness has read of a queue. A quorum queue counts each look as a delivery, and drops
// a message after too many, so it is read again only when its length changes.
type peeked struct {
	waiting []amqp091.Delivery
	spent   []amqp091.Delivery // the messages that the harness has taken to the default delivery limit
}

func (p *peeked) read(c *amqp091.Channel, queue string) error {
	const defaultDeliveryLimit = 20
	p.waiting = nil
	for range deadletter.MostMessages {
		d, ok, err := c.Get(queue, false)
		if !ok {
			return err
		}
		if count, _ := d.Headers["x-delivery-count"].(int64); count == defaultDeliveryLimit {
			p.spent = append(p.spent, d)
		} else {
			p.waiting = append(p.waiting, d)
		}
	}
	return nil
}

// deadLettersIn returns the inputs among the messages of a queue without a consumer that have been given up.
func deadLettersIn(queue string, messages []amqp091.Delivery, idsIn func([]byte) []string) (found []systems.Location) {
	for _, d := range messages {
		l := systems.Location{Where: fmt.Sprintf("the queue %.120q of RabbitMQ", queue), Failed: true}
		if !wasRejectedElsewhere(d, queue) {
			if !failed.IsPlace(queue) {
				continue
			}
			l.Name, l.Record, l.InQueue = queue, string(d.Body), true
		}
		for _, id := range idsIn(d.Body) {
			l.Input = id
			found = append(found, l)
		}
	}
	return found
}

// wasRejectedElsewhere reports whether a message is in a queue because the consumers of another have refused it.
func wasRejectedElsewhere(d amqp091.Delivery, queue string) bool {
	deaths, _ := d.Headers["x-death"].([]any)
	if len(deaths) == 0 {
		return false
	}
	latest, _ := deaths[0].(amqp091.Table)
	wasRefused := latest["reason"] == "rejected" || latest["reason"] == "delivery_limit"
	return wasRefused && latest["queue"] != queue
}
