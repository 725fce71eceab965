package pestle

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	wire "pestle/broker/nsq"
	"pestle/broker/nsq/nsqconn"
	"pestle/internal/brokerapi"
	"pestle/systems"
	"pestle/systems/internal/web"
)

var _ systems.TopicAdmin = System{}

// sideChannel is the channel that keeps a side topic's messages.
const sideChannel = "kept"

// CollidingNames implements systems.TopicAdmin. The names differ only in case.
func (System) CollidingNames(base string) (a, b string) { return base + ".x", base + ".X" }

// CreateTopic implements systems.TopicAdmin.
func (s System) CreateTopic(ctx context.Context, n systems.Node, topic string) error {
	if err := s.Create(ctx, n, topic, ""); err != nil {
		return err
	}
	return s.Create(ctx, n, topic, sideChannel)
}

// DeleteTopic implements systems.TopicAdmin.
func (s System) DeleteTopic(ctx context.Context, n systems.Node, topic string) error {
	err := s.Operate(ctx, n, "delete", topic, "")
	if brokerapi.CodeOf(err) == "TOPIC_NOT_FOUND" {
		return nil
	}
	return err
}

// getIfSupported is like web.Get, but returns systems.ErrUnsupported if the node runs a release
// without that path.
func getIfSupported(ctx context.Context, n systems.Node, path string, query map[string]string, out any) error {
	err := web.Get(ctx, n, path, query, out)
	if brokerapi.CodeOf(err) == "NOT_FOUND" {
		return fmt.Errorf("%s has no GET %s: %w", n.Name, path, systems.ErrUnsupported)
	}
	return err
}

// ListTopics implements systems.TopicAdmin.
func (System) ListTopics(ctx context.Context, n systems.Node) ([]string, error) {
	var list struct {
		Topics []string `json:"topics"`
	}
	err := getIfSupported(ctx, n, "/topics", nil, &list)
	return list.Topics, err
}

// PublishTo implements systems.TopicAdmin.
func (System) PublishTo(ctx context.Context, n systems.Node, topic string, bodies []string) error {
	var batch [][]byte
	for _, body := range bodies {
		batch = append(batch, []byte(body))
	}
	acked := false
	withNSQConn(ctx, n, func(conn *nsqconn.Conn) {
		acked = succeeds(ctx, conn, func(c *wire.Client) { c.MultiPublish(topic, batch) })
	})
	if !acked {
		return cmp.Or(ctx.Err(), errors.New("the publish was not acknowledged"))
	}
	return nil
}

// ReadTopic implements systems.TopicAdmin. It leaves the messages in the topic.
func (System) ReadTopic(ctx context.Context, n systems.Node, topic string) (bodies []string, err error) {
	query := map[string]string{"topic": topic, "channel": sideChannel}
	for {
		var page brokerapi.Peek
		if err := getIfSupported(ctx, n, "/channel/peek", query, &page); err != nil {
			return bodies, err
		}
		for _, m := range page.Messages {
			bodies = append(bodies, string(m.Body))
		}
		if query["from"] = page.Next; page.Next == "" {
			return bodies, nil
		}
	}
}
