package kafka

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
)

// sidePartition is one partition of a side topic, with the address of its leader.
type sidePartition struct {
	topic   string
	topicID [16]byte
	number  int32
	leader  string
}

// partitionsOf returns the partitions of a side topic, if a node knows all their leaders.
func (s *System) partitionsOf(ctx context.Context, n systems.Node, topic string) (list []sidePartition, err error) {
	m, err := describe(ctx, s.direct(), n.TCP)
	if err != nil {
		return nil, err
	}
	t, exists := m.topic(topic)
	if !exists || s.wasDeleted(t) || len(t.Partitions) == 0 {
		return nil, fmt.Errorf("%s does not know the topic %s", n.Name, topic)
	}
	for _, p := range t.Partitions {
		leader := m.addressOf(p.Leader)
		if leader == "" {
			return nil, fmt.Errorf("partition %d of %s has no leader", p.Partition, topic)
		}
		list = append(list, sidePartition{topic, t.TopicID, p.Partition, leader})
	}
	return list, nil
}

// PublishTo implements systems.TopicAdmin. It spreads the messages over all partitions.
func (s *System) PublishTo(ctx context.Context, n systems.Node, topic string, bodies []string) error {
	partitions, err := s.partitionsOf(ctx, n, topic)
	if err != nil {
		return err
	}
	// A produce request names no topic ID, and a leader that is slow to apply a re-creation
	// would store the messages in the old topic. A fetch by ID rules that out.
	for _, p := range partitions {
		if _, _, err := p.fetch(ctx, s.direct(), 0); err != nil {
			return err
		}
	}
	for i, p := range partitions {
		var messages []kafka.Message
		for j := i; j < len(bodies); j += len(partitions) {
			messages = append(messages, kafka.Message{Value: []byte(bodies[j])})
		}
		if _, err := p.append(ctx, s.direct(), messages...); err != nil {
			return fmt.Errorf("publish to partition %d of %s: %w", p.number, topic, withErrorName(err))
		}
	}
	return nil
}

// append publishes messages with acks=all, and returns the offset of the first.
func (p sidePartition) append(ctx context.Context, by route, messages ...kafka.Message) (int64, error) {
	if len(messages) == 0 {
		return 0, nil
	}
	socket, err := by.dial(ctx, "tcp", p.leader)
	if err != nil {
		return 0, err
	}
	conn := kafka.NewConn(socket, p.topic, int(p.number))
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if err := errors.Join(conn.SetRequiredAcks(int(kafka.RequireAll)), conn.SetDeadline(time.Now().Add(adminTimeout))); err != nil {
		return 0, err
	}
	_, _, offset, _, err := conn.WriteCompressedMessagesAt(nil, messages...)
	return offset, err
}

// ReadTopic implements systems.TopicAdmin. With the setting side_reader: group, it resumes
// at the committed offsets of a consumer group that is named after the topic.
func (s *System) ReadTopic(ctx context.Context, n systems.Node, topic string) (bodies []string, err error) {
	partitions, err := s.partitionsOf(ctx, n, topic)
	if err != nil {
		return nil, err
	}
	var group *kafka.Client
	if s.Settings["side_reader"] == "group" {
		group = newClient([]string{n.TCP}, s.direct())
		defer group.Transport.(*kafka.Transport).CloseIdleConnections()
	}
	for _, p := range partitions {
		more, err := p.read(ctx, s.direct(), group)
		if bodies = append(bodies, more...); err != nil {
			return bodies, err
		}
	}
	return bodies, nil
}

// read returns the messages of the partition. If group is not nil, it starts at the
// committed offset and commits the end.
func (p sidePartition) read(ctx context.Context, by route, group *kafka.Client) (bodies []string, err error) {
	end, err := p.end(ctx, by)
	var at int64
	if err == nil && group != nil {
		if at, err = p.committed(ctx, group); at > end {
			at = 0 // as a consumer with auto.offset.reset=earliest does
		}
	}
	for err == nil && at < end {
		var more []string
		from := at
		if more, at, err = p.fetch(ctx, by, from); err == nil && at == from {
			err = fmt.Errorf("partition %d of %s returns nothing at offset %d, although it ends at %d", p.number, p.topic, at, end)
		}
		bodies = append(bodies, more...)
	}
	if err == nil && group != nil {
		err = p.commit(ctx, group, at)
	}
	return bodies, err
}

// end returns the offset after the partition's last committed message. A new leader
// answers with an error until it knows that offset.
func (p sidePartition) end(ctx context.Context, by route) (int64, error) {
	return p.offset(ctx, by, latestOffset)
}

// offset asks the leader for earliestOffset or latestOffset.
func (p sidePartition) offset(ctx context.Context, by route, which int64) (int64, error) {
	one := kmsg.NewListOffsetsRequestTopicPartition()
	one.Partition, one.Timestamp = p.number, which
	request := kmsg.NewPtrListOffsetsRequest()
	request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: p.topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{one}}}
	response, err := ask[*kmsg.ListOffsetsResponse](ctx, by, p.leader, 6, request)
	if err != nil {
		return 0, err
	}
	if len(response.Topics) == 0 || len(response.Topics[0].Partitions) == 0 {
		return 0, p.failed(errNoPartition)
	}
	answer := response.Topics[0].Partitions[0]
	return answer.Offset, p.failed(errorOf(answer.ErrorCode, nil))
}

var errNoPartition = errors.New("the response does not have the partition")

// failed adds the partition's name to an error, and returns nil for nil.
func (p sidePartition) failed(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("read partition %d of %s: %w", p.number, p.topic, err)
}

// fetch returns the messages from an offset on, and the offset that follows them.
func (p sidePartition) fetch(ctx context.Context, by route, at int64) (bodies []string, next int64, err error) {
	batches, err := p.fetchBatches(ctx, by, at)
	if err != nil {
		return nil, at, p.failed(err)
	}
	got, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Offset: at, Topic: p.topic, Partition: p.number}, batches, kgo.DefaultDecompressor(), nil)
	for _, r := range got.Records {
		bodies = append(bodies, string(r.Value))
	}
	return bodies, next, p.failed(got.Err)
}

// fetchBatches returns the broker's response to a fetch by topic ID.
func (p sidePartition) fetchBatches(ctx context.Context, by route, at int64) (*kmsg.FetchResponseTopicPartition, error) {
	one := kmsg.NewFetchRequestTopicPartition()
	one.Partition, one.FetchOffset, one.PartitionMaxBytes = p.number, at, fetchBytes
	request := kmsg.NewPtrFetchRequest()
	request.MaxBytes = fetchBytes
	request.Topics = []kmsg.FetchRequestTopic{{TopicID: p.topicID, Partitions: []kmsg.FetchRequestTopicPartition{one}}}
	response, err := ask[*kmsg.FetchResponse](ctx, by, p.leader, 13, request)
	if err == nil {
		err = errorOf(response.ErrorCode, nil)
	}
	if err == nil && (len(response.Topics) == 0 || len(response.Topics[0].Partitions) == 0) {
		err = errNoPartition
	}
	if err != nil {
		return nil, err
	}
	batches := &response.Topics[0].Partitions[0]
	return batches, errorOf(batches.ErrorCode, nil)
}

// sideChannel is the channel whose consumer group reads a side topic.
const sideChannel = "reader"

// committed returns the group's offset in the partition, or 0 if it has none.
func (p sidePartition) committed(ctx context.Context, group *kafka.Client) (offset int64, err error) {
	response, err := group.OffsetFetch(ctx, &kafka.OffsetFetchRequest{GroupID: groupOf(p.topic, sideChannel), Topics: map[string][]int{p.topic: {int(p.number)}}})
	if err != nil {
		return 0, p.failed(err)
	}
	err = response.Error
	for _, answer := range response.Topics[p.topic] {
		offset, err = max(0, answer.CommittedOffset), errors.Join(err, answer.Error)
	}
	return offset, p.failed(err)
}

// commit sets the group's offset in the partition.
func (p sidePartition) commit(ctx context.Context, group *kafka.Client, offset int64) error {
	const noGeneration = -1 // the group has no members
	response, err := group.OffsetCommit(ctx, &kafka.OffsetCommitRequest{
		GroupID: groupOf(p.topic, sideChannel), GenerationID: noGeneration,
		Topics: map[string][]kafka.OffsetCommit{p.topic: {{Partition: int(p.number), Offset: offset}}},
	})
	if err != nil {
		return p.failed(err)
	}
	for _, answer := range response.Topics[p.topic] {
		err = errors.Join(err, answer.Error)
	}
	return p.failed(err)
}
