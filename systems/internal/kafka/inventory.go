package kafka

import (
	"context"
	"errors"
	"slices"

	"github.com/segmentio/kafka-go"

	"pestle/systems"
)

var _ systems.Inventory = (*System)(nil)

// Missing implements systems.Inventory. It lists all topics, because asking a broker about
// one topic may auto-create it. It cannot check a channel: a consumer group exists only
// while it has members or committed offsets, so its absence proves nothing.
func (s *System) Missing(ctx context.Context, n systems.Node, topic, channel string) (evidence string, err error) {
	if channel != "" {
		return "", errors.ErrUnsupported
	}
	brokers, partitions, err := readMetadata(ctx, s.direct(), n)
	switch {
	case err != nil:
		return "", err
	case slices.ContainsFunc(partitions, func(p kafka.Partition) bool { return p.Topic == topic }):
		return "", nil
	case !has(brokers, n):
		return "", errors.New("the broker has not caught up with the cluster's metadata")
	}
	return "the topic is not in the cluster's metadata", nil
}

// LossKeywords implements systems.Inventory.
func (*System) LossKeywords() []string {
	return []string{"stray", "scheduled for deletion", "found a corrupted", "found invalid messages"}
}
