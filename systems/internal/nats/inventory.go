package nats

import (
	"context"
	"errors"

	"github.com/nats-io/nats.go/jetstream"

	"pestle/systems"
)

var _ systems.Inventory = System{}

// createdByClient is the description of a durable consumer that a client found missing and created.
const createdByClient = "created by a client of Pestle"

// Missing implements systems.Inventory. In a cluster only a leader answers "not found". A
// stream whose servers are down, or a cluster without a leader, gives another error or none.
func (System) Missing(ctx context.Context, n systems.Node, topic, channel string) (evidence string, err error) {
	js, err := dial(n)
	if err != nil {
		return "", err
	}
	defer js.Conn().Close()
	if channel == "" {
		_, err = js.Stream(ctx, topic)
	} else {
		var config jetstream.ConsumerConfig
		config, err = storedConfig(ctx, js, topic, channel)
		if config.Description == createdByClient {
			return "the durable consumer was lost and then created again by a client", nil
		}
	}
	switch {
	case errors.Is(err, jetstream.ErrStreamNotFound):
		return `JetStream reports "stream not found"`, nil
	case errors.Is(err, jetstream.ErrConsumerNotFound):
		return `JetStream reports "consumer not found"`, nil
	}
	return "", err
}

// LossKeywords implements systems.Inventory.
func (System) LossKeywords() []string {
	return []string{
		"detected orphaned stream", "detected orphaned consumer", "snapshot corrupt", "corrupt wal", "assignment corrupt",
		"metafile", "error recreating stream", "proposing to delete consumer",
	}
}
