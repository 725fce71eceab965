package rabbitmq

import (
	"context"
	"fmt"

	"github.com/rabbitmq/amqp091-go"

	"pestle/history"
	"pestle/systems"
	"pestle/systems/internal/secure"
)

// This file asks external nodes that have no management API through the client protocols.

// subscription is a channel of a topic that Create has made.
type subscription struct{ topic, channel string }

// readyMessages returns the backlog of each channel of a topic. AMQP does not count the messages
// that consumers hold.
func (s *System) readyMessages(ctx context.Context, n systems.Node, topic string) (map[string]int64, error) {
	ready := map[string]int64{}
	return ready, s.withChannel(ctx, n, func(c *amqp091.Channel) error {
		for key := range s.created.Range {
			one := key.(subscription)
			if one.topic != topic {
				continue
			}
			for _, queue := range s.channelQueues(topic, one.channel) {
				q, err := c.QueueDeclarePassive(queue, true, false, false, false, nil)
				if err != nil {
					return err
				}
				ready[one.channel] += int64(q.Messages)
			}
		}
		return nil
	})
}

// surveyByAMQP is Survey without the leader of a cluster. The wait of trustDepth gives held
// messages the time to be finished or to return.
func (s *System) surveyByAMQP(ctx context.Context, nodes []systems.Node, topic string) (found history.Survey) {
	for _, n := range nodes {
		ready, err := s.readyMessages(ctx, n, topic)
		if err != nil {
			continue
		}
		for channel, left := range ready {
			if !s.trustDepth(s.queueName(topic, channel), left) {
				delete(ready, channel)
			}
		}
		if found.Left = ready; s.Size() == 1 {
			found.Leader, found.Metadata = n.Name, n.Name
		}
		break
	}
	return found
}

func versionByAMQP(n systems.Node) string {
	l, err := dial("harness", secure.Node(n))
	if err != nil {
		return "unknown: " + err.Error()
	}
	defer l.Close()
	return fmt.Sprint(l.conn.Properties["version"])
}

func versionByStream(ctx context.Context, n systems.Node) string {
	c, err := dialStream(ctx, "harness", secure.Node(n))
	if err != nil {
		return "unknown: " + err.Error()
	}
	defer c.Close()
	return c.Version
}
