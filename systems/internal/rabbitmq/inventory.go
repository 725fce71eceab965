package rabbitmq

import (
	"context"
	"errors"

	"pestle/systems"
	"pestle/systems/internal/rabbitmq/stream"
	"pestle/systems/internal/secure"
)

var (
	_ systems.Inventory = (*System)(nil)
	_ systems.Inventory = (*Streams)(nil)
)

// marker is the name of an AMQP argument that only Create sets when it declares an exchange
// or queue. Consumers declare missing ones without it. An exchange or queue that lacks the
// argument was therefore lost and recreated. RabbitMQ stores unknown arguments but ignores
// them when it compares declarations.
const marker = "pestle-original"

// Missing implements systems.Inventory. The management API also lists queues whose nodes
// are down.
func (s *System) Missing(ctx context.Context, n systems.Node, topic, channel string) (evidence string, err error) {
	kind, name := "exchange", topic
	if channel != "" {
		kind, name = "queue", s.queueName(topic, channel)
	}
	if _, ok := s.deleted.Load(name); ok {
		return "", errors.ErrUnsupported // the queue was deleted on purpose
	}
	var list []struct {
		Name      string         `json:"name"`
		Vhost     string         `json:"vhost"`
		Arguments map[string]any `json:"arguments"`
	}
	if err := getAPI(ctx, n, "/api/"+kind+"s", &list); err != nil {
		return "", err
	}
	for _, one := range list {
		switch {
		case one.Name != name || one.Vhost != vhostOf(secure.Node(n)):
		case one.Arguments == nil:
			return "", errors.New("the node does not report the arguments of " + name)
		case one.Arguments[marker] == nil:
			return "the " + kind + " " + name + " was lost and then declared again by a consumer", nil
		default:
			return "", nil
		}
	}
	return "the " + kind + " " + name + " does not exist", nil
}

// LossKeywords implements systems.Inventory.
func (*System) LossKeywords() []string {
	return []string{"is empty. assuming we need to", "deleting queue", "deleting stream", "failed to recover", "inconsistent_database"}
}

// Missing implements systems.Inventory. For a stream without a leader, RabbitMQ answers
// "not available" and Missing returns an error. It cannot check a channel, because RabbitMQ
// does not list the consumer groups of a stream.
func (*Streams) Missing(ctx context.Context, n systems.Node, topic, channel string) (evidence string, err error) {
	if channel != "" {
		return "", errors.ErrUnsupported
	}
	c, err := dialStream(ctx, "harness", secure.Node(n))
	if err != nil {
		return "", err
	}
	defer c.Close()
	if _, err = c.Copies(ctx, topic); errors.Is(err, stream.NoStream) {
		return stream.NoStream.Error(), nil
	}
	return "", err
}
