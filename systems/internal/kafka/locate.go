package kafka

import (
	"cmp"
	"context"
	"slices"

	"github.com/segmentio/kafka-go"

	"pestle/systems"
	"pestle/systems/internal/deadletter"
)

// This file looks for an application's inputs among its dead letters.

// Locate implements systems.Locator. It finds only dead letters.
func (s *System) Locate(ctx context.Context, n systems.Node, idsIn func([]byte) []string) (found []systems.Location, err error) {
	topics, err := s.ListTopics(ctx, n)
	if err != nil {
		return nil, err
	}
	search := deadletter.Search{Place: "the topic %.120q of Kafka", IDsIn: idsIn}
	return search.In(topics, func(topic string) ([]string, error) {
		consumed, err := s.isConsumed(ctx, n, topic)
		if err != nil || consumed {
			return nil, err
		}
		return s.ReadTopic(ctx, n, topic)
	})
}

// isConsumed reports whether some group has committed an offset beyond a message of a topic.
func (s *System) isConsumed(ctx context.Context, n systems.Node, topic string) (bool, error) {
	partitions, err := s.partitionsOf(ctx, n, topic)
	if err != nil {
		return false, err
	}
	var numbers []int
	for _, p := range partitions {
		numbers = append(numbers, int(p.number))
	}
	client := newClient([]string{n.TCP}, s.direct())
	defer client.Transport.(*kafka.Transport).CloseIdleConnections()
	groups, err := client.ListGroups(ctx, &kafka.ListGroupsRequest{})
	if err != nil {
		return false, err
	}
	unknown := groups.Error
	for _, g := range groups.Groups {
		offsets, err := client.OffsetFetch(ctx, &kafka.OffsetFetchRequest{GroupID: g.GroupID, Topics: map[string][]int{topic: numbers}})
		if err != nil {
			return false, err
		}
		if slices.ContainsFunc(offsets.Topics[topic], func(p kafka.OffsetFetchPartition) bool { return p.CommittedOffset > 0 }) {
			return true, nil
		}
		unknown = cmp.Or(unknown, offsets.Error)
	}
	return false, unknown
}
