package rabbitmq

import (
	"context"
	"fmt"
	"regexp"

	"github.com/rabbitmq/amqp091-go"

	"pestle/systems"
)

// This file looks for an application's inputs among its dead letters.

var _ systems.Locator = (*System)(nil)

// searched limits the messages of a queue that are read.
const searched = 2_000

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
		if !q.keepsMessages() {
			continue
		}
		messages, err := s.peekUnattended(ctx, n, q.Name)
		if err != nil {
			continue // it has just been deleted
		}
		found = append(found, deadLettersIn(q.Name, messages, idsIn)...)
	}
	return found, nil
}

// keepsMessages reports whether a queue can be the end of a message's way. One that forwards expired
// messages only delays a retry.
func (q listedQueue) keepsMessages() bool {
	forwards := q.Arguments["x-dead-letter-exchange"] != nil || q.Policy["dead-letter-exchange"] != nil
	return q.Type != "stream" && !q.Exclusive && !forwards
}

// peekUnattended returns the first messages of a queue, unless it has a consumer. They go back to the
// queue when the connection closes.
func (s *System) peekUnattended(ctx context.Context, n systems.Node, queue string) ([]amqp091.Delivery, error) {
	var messages []amqp091.Delivery
	err := s.withChannel(ctx, n, func(c *amqp091.Channel) error {
		q, err := c.QueueDeclarePassive(queue, true, false, false, false, nil)
		if err != nil || q.Consumers > 0 {
			return err
		}
		for len(messages) < searched {
			d, ok, err := c.Get(queue, false)
			if !ok {
				return err
			}
			messages = append(messages, d)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return messages, nil
}

// failureName matches names such as orders.dlq, orders-dead-letter and orders_error.
var failureName = regexp.MustCompile(`(?i)(^|[^a-z])(dlq|dead|dead-?letters?|failed|errors?|parking)($|[^a-z])`)

// deadLettersIn returns the inputs among the messages of a queue without a consumer that have been given up.
func deadLettersIn(queue string, messages []amqp091.Delivery, idsIn func([]byte) []string) (found []systems.Location) {
	for _, d := range messages {
		if !failureName.MatchString(queue) && !wasRejectedElsewhere(d, queue) {
			continue
		}
		for _, id := range idsIn(d.Body) {
			found = append(found, systems.Location{Input: id, Where: fmt.Sprintf("the queue %.120q of RabbitMQ", queue), Failed: true})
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
