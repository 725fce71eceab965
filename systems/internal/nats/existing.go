package nats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"pestle/systems"
	"pestle/systems/internal/existing"
)

// Join implements existing.Host.
func (s System) Join(ctx context.Context, n systems.Node, topic, channel string) error {
	err := withJetStream(ctx, n, func(ctx context.Context, js jetstream.JetStream) error {
		stream, err := js.Stream(ctx, topic)
		if err != nil {
			return err
		}
		switch config := stream.CachedInfo().Config; {
		case config.Retention != jetstream.LimitsPolicy:
			return existing.Unusable(topic, fmt.Errorf("its retention is %s, so consuming could remove other people's messages", config.Retention))
		case len(config.Subjects) == 0 || s.sourced():
			return existing.Unusable(topic, errors.New("producers must publish to a subject of the stream itself"))
		}
		_, err = stream.CreateOrUpdateConsumer(ctx, s.channelConfig(channel, 0))
		return err
	})
	if errors.Is(err, jetstream.ErrStreamNotFound) || errors.Is(err, jetstream.ErrInvalidStreamName) || errors.Is(err, nats.ErrPermissionViolation) {
		return existing.Unusable(topic, err)
	}
	return err
}

// Leave implements systems.Leaver.
func (System) Leave(ctx context.Context, n systems.Node, topic, channel string) error {
	err := withJetStream(ctx, n, func(ctx context.Context, js jetstream.JetStream) error { return js.DeleteConsumer(ctx, topic, channel) })
	if errors.Is(err, jetstream.ErrConsumerNotFound) || errors.Is(err, jetstream.ErrStreamNotFound) {
		return nil
	}
	return err
}

// channelConfig is consumerConfig for a channel of the workload.
func (s System) channelConfig(channel string, lease time.Duration) jetstream.ConsumerConfig {
	config := consumerConfig(channel, lease)
	config.Replicas = s.consumerReplicas()
	if s.ExistingTopic != "" {
		config.DeliverPolicy = jetstream.DeliverNewPolicy
	}
	return config
}

// existingSubject remembers where to publish to an existing stream: its first subject, with
// "pestle" for each wildcard.
type existingSubject struct{ known atomic.Value }

func (e *existingSubject) find(ctx context.Context, js jetstream.JetStream, name string) (string, error) {
	if subject, ok := e.known.Load().(string); ok {
		return subject, nil
	}
	stream, err := js.Stream(ctx, name)
	if err != nil {
		return "", err
	}
	subject := strings.NewReplacer("*", "pestle", ">", "pestle").Replace(cmp.Or(stream.CachedInfo().Config.Subjects...))
	e.known.Store(subject)
	return subject, nil
}
