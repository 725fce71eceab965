package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/segmentio/kafka-go"

	"pestle/systems"
	"pestle/systems/internal/existing"
)

// Join implements existing.Host. It commits the end of every partition for the channel's group.
func (s *System) Join(ctx context.Context, n systems.Node, topic, channel string) error {
	m, err := describe(ctx, s.direct(), n.TCP)
	if err != nil {
		return err
	}
	t, exists := m.topic(topic)
	switch {
	case !exists:
		return existing.Unusable(topic, errors.New("it does not exist, or the account may not describe it"))
	case len(t.Partitions) < s.partitions():
		return existing.Unusable(topic, fmt.Errorf("target.settings.partitions is %d, but it has %d", s.partitions(), len(t.Partitions)))
	case s.transactional() || s.Settings["group_protocol"] == shareProtocol:
		return existing.Unusable(topic, errors.New("transactions and share groups need a topic of their own"))
	}
	client := newClient([]string{n.TCP}, s.direct())
	defer client.Transport.(*kafka.Transport).CloseIdleConnections()
	err = commitEnds(ctx, client, groupOf(topic, channel), topic, len(t.Partitions))
	if errors.Is(err, kafka.GroupAuthorizationFailed) || errors.Is(err, kafka.TopicAuthorizationFailed) {
		return existing.Unusable(topic, fmt.Errorf("group %s: %w", groupOf(topic, channel), err))
	}
	return err
}

func commitEnds(ctx context.Context, client *kafka.Client, group, topic string, partitions int) error {
	coordinator, err := client.FindCoordinator(ctx, &kafka.FindCoordinatorRequest{Key: group})
	if err != nil {
		return err
	}
	if coordinator.Error != nil {
		return coordinator.Error
	}
	var requests []kafka.OffsetRequest
	for i := range partitions {
		requests = append(requests, kafka.LastOffsetOf(i))
	}
	ends, err := client.ListOffsets(ctx, &kafka.ListOffsetsRequest{Topics: map[string][]kafka.OffsetRequest{topic: requests}})
	if err != nil {
		return err
	}
	var commits []kafka.OffsetCommit
	for _, end := range ends.Topics[topic] {
		if end.Error != nil {
			return end.Error
		}
		commits = append(commits, kafka.OffsetCommit{Partition: end.Partition, Offset: end.LastOffset})
	}
	answer, err := client.OffsetCommit(ctx, &kafka.OffsetCommitRequest{GroupID: group, GenerationID: -1, Topics: map[string][]kafka.OffsetCommit{topic: commits}})
	if err != nil {
		return err
	}
	for _, p := range answer.Topics[topic] {
		if !errors.Is(p.Error, kafka.UnknownMemberId) { // the group has members, so it has started already
			err = cmp.Or(err, p.Error)
		}
	}
	return err
}

// Leave implements systems.Leaver. It needs no request, and so no permission: a group holds no
// messages, and Kafka deletes an empty one by itself.
func (*System) Leave(context.Context, systems.Node, string, string) error { return nil }
