package nsq

import (
	"cmp"
	"context"
	"maps"
	"slices"

	wire "pestle/broker/nsq"
	"pestle/broker/nsq/nsqconn"
	"pestle/systems"
	"pestle/systems/internal/deadletter"
	"pestle/systems/internal/secure"
)

// This file looks for an application's inputs among its dead letters.

// Locate implements systems.Locator. It finds only dead letters.
func (System) Locate(ctx context.Context, n systems.Node, idsIn func([]byte) []string) (found []systems.Location, err error) {
	topics, err := deadletter.UnattendedTopics(ctx, n)
	if err != nil {
		return nil, err
	}
	search := deadletter.Search{Place: "the topic %.120q of NSQ", IDsIn: idsIn}
	return search.In(slices.Sorted(maps.Keys(topics)), func(topic string) ([]string, error) {
		return peek(ctx, n, topic, topics[topic])
	})
}

// peek receives the messages of a topic and requeues them, because nsqd has no other way to show them.
func peek(ctx context.Context, n systems.Node, topic string, backlog deadletter.Backlog) (bodies []string, err error) {
	wanted := min(backlog.Messages, deadletter.MostMessages)
	if wanted == 0 {
		return nil, nil
	}
	secured, err := secure.Node(n).NSQConfig()
	if err != nil {
		return nil, err
	}
	conn, err := nsqconn.Dial(ctx, n.TCP, nsqconn.Config{Identify: wire.ClientConfig{ClientID: deadletter.Reader}, TLS: secured.TLS, Token: secured.Token})
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, conn.Close)()
	conn.Send(func(c *wire.Client) {
		c.Subscribe(topic, cmp.Or(backlog.Channel, deadletter.Reader))
		c.Ready(int64(wanted))
	})
	var held []wire.MessageID
	for len(held) < wanted {
		notice, err := conn.Receive(nsqconn.ResponseTimeout)
		if err != nil {
			return bodies, err
		}
		if notice.Kind == wire.NoticeDelivered {
			held = append(held, notice.ID)
			bodies = append(bodies, string(notice.Body))
		}
	}
	_, err = conn.Call(ctx, func(c *wire.Client) {
		c.Ready(0)
		for _, id := range held {
			c.Requeue(id, 0)
		}
		c.StartClose()
	})
	return bodies, err
}
