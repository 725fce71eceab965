package nats

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"pestle/systems"
)

var _ systems.TopicAdmin = System{}

// sideConsumer is the durable consumer of every side topic. It gives the cluster consumer
// state to delete and re-create too.
const sideConsumer = "reader"

// CollidingNames implements systems.TopicAdmin. Streams are directories, and their names are
// case-sensitive.
func (System) CollidingNames(base string) (a, b string) { return base + "-x", base + "-X" }

// CreateTopic implements systems.TopicAdmin.
func (s System) CreateTopic(ctx context.Context, n systems.Node, topic string) error {
	js, err := dial(n)
	if err != nil {
		return err
	}
	defer js.Conn().Close()
	config := s.withBlockSize(s.plainStream(topic))
	for _, server := range s.status(ctx, []systems.Node{n}) {
		if size := server.Meta.Size; size > 0 { // servers may have been removed
			config.Replicas = min(config.Replicas, size)
		}
	}
	if _, err := js.CreateStream(ctx, config); err != nil && !errors.Is(err, jetstream.ErrStreamNameAlreadyInUse) {
		return err
	}
	_, err = js.CreateOrUpdateConsumer(ctx, topic, consumerConfig(sideConsumer, time.Second))
	return err
}

// DeleteTopic implements systems.TopicAdmin.
func (System) DeleteTopic(ctx context.Context, n systems.Node, topic string) error {
	js, err := dial(n)
	if err != nil {
		return err
	}
	defer js.Conn().Close()
	if err := js.DeleteStream(ctx, topic); !errors.Is(err, jetstream.ErrStreamNotFound) {
		return err
	}
	return nil
}

// ListTopics implements systems.TopicAdmin. In a cluster, the metadata leader answers.
func (System) ListTopics(ctx context.Context, n systems.Node) (names []string, err error) {
	js, err := dial(n)
	if err != nil {
		return nil, err
	}
	defer js.Conn().Close()
	list := js.StreamNames(ctx)
	for name := range list.Name() {
		names = append(names, name)
	}
	return names, list.Err()
}

// PublishTo implements systems.TopicAdmin. Each body is its own message ID, so a repeated
// call stores no duplicates.
func (System) PublishTo(ctx context.Context, n systems.Node, topic string, bodies []string) error {
	js, err := dial(n)
	if err != nil {
		return err
	}
	defer js.Conn().Close()
	for _, body := range bodies {
		if _, err := js.Publish(ctx, topic, []byte(body), jetstream.WithMsgID(body), jetstream.WithRetryAttempts(0)); err != nil {
			return err
		}
	}
	return nil
}

// ReadTopic implements systems.TopicAdmin. It reads the stream itself, and then requires the
// stream's durable consumer to get to the end of it.
func (System) ReadTopic(ctx context.Context, n systems.Node, topic string) (bodies []string, err error) {
	js, err := dial(n)
	if err != nil {
		return nil, err
	}
	defer js.Conn().Close()
	stream, err := js.Stream(ctx, topic)
	if err != nil {
		return nil, err
	}
	if err := readStream(ctx, stream, func(m *jetstream.RawStreamMsg) { bodies = append(bodies, string(m.Data)) }); err != nil {
		return nil, err
	}
	if err := consumeAll(ctx, stream); err != nil {
		return nil, fmt.Errorf("consumer %s of stream %s: %w", sideConsumer, topic, err)
	}
	return bodies, nil
}

// consumeAll acknowledges all messages of a side topic. It fails unless the consumer then
// stands at the stream's last message.
func consumeAll(ctx context.Context, stream jetstream.Stream) error {
	consumer, err := stream.Consumer(ctx, sideConsumer)
	if err != nil {
		return err
	}
	info, last := consumer.CachedInfo(), stream.CachedInfo().State.LastSeq
	if left := int(info.NumPending) + info.NumAckPending; left > 0 {
		batch, err := consumer.Fetch(left, jetstream.FetchMaxWait(fetchWait))
		if err != nil {
			return err
		}
		for m := range batch.Messages() {
			if err := m.DoubleAck(ctx); err != nil {
				return err
			}
		}
		if info, err = consumer.Info(ctx); err != nil {
			return err
		}
	}
	if at := info.Delivered.Stream; at != last {
		return fmt.Errorf("it is at sequence %d, but the stream ends at %d", at, last)
	}
	return nil
}
