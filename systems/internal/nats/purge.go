package nats

import (
	"context"
	"fmt"
	"slices"

	"github.com/nats-io/nats.go/jetstream"

	"pestle/systems"
)

// allowsPurges reports whether the action purge may remove finished messages from the topic's stream.
func (s System) allowsPurges() bool { return s.Settings["purges"] == "finished" }

// purgeFinished removes the messages that every consumer of the topic has acknowledged. No consumer
// may miss a message because of that, so the checker needs no excuse.
func (s System) purgeFinished(ctx context.Context, js jetstream.JetStream, a systems.Action) error {
	if !s.allowsPurges() {
		return fmt.Errorf("%w: the action purge needs target.settings.purges to be finished, and servers of an installed release", systems.ErrUnsupported)
	}
	var list consumerList
	if err := call(ctx, js, "CONSUMER.LIST."+a.Topic, nil, &list); err != nil {
		return err
	}
	floor := list.ackFloor(a.Channels)
	if floor == 0 {
		return fmt.Errorf("%w: no message of stream %s is known to be finished on every channel", systems.ErrRefused, a.Topic)
	}
	return call(ctx, js, "STREAM.PURGE."+a.Topic, jetstream.StreamPurgeRequest{Sequence: floor + 1}, nil)
}

// consumerList is the answer to a request for the consumers of a stream.
type consumerList struct {
	Consumers []jszConsumer
	Missing   []string // the consumers whose leaders did not answer
}

// ackFloor returns the sequence up to which all consumers have acknowledged every message. It is 0
// if the list is incomplete.
func (l consumerList) ackFloor(channels []string) uint64 {
	var names []string
	var floors []uint64
	for _, c := range l.Consumers {
		names = append(names, c.Name)
		floors = append(floors, c.AckFloor.Seq)
	}
	lacksChannel := slices.ContainsFunc(channels, func(channel string) bool { return !slices.Contains(names, channel) })
	if lacksChannel || len(l.Missing) > 0 || len(floors) == 0 {
		return 0
	}
	return slices.Min(floors)
}
