package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/internal/sidetopic"
	"pestle/systems"
)

// This file implements systems.TopicOperator. A lane is a partition, and its consumer is a group without
// members that commits its offset in that partition.

var _ systems.TopicOperator = (*System)(nil)

// TopicRules implements systems.TopicOperator.
func (s *System) TopicRules(systems.SideTopic) []string {
	return []string{sidetopic.RuleCumulative, sidetopic.RuleUnsynced, sidetopic.RuleLazyTrim, sidetopic.RuleDeletesByID}
}

// LanesIn implements systems.TopicOperator.
func (*System) LanesIn(part string) []string {
	number, err := strconv.Atoi(part)
	if lanes := sidetopic.Lanes(); err == nil && number >= 0 && number < len(lanes) {
		return lanes[number : number+1]
	}
	return nil
}

// OpenTopic implements systems.TopicOperator. The session uses the node's view of the cluster.
func (s *System) OpenTopic(ctx context.Context, n systems.Node, t systems.SideTopic) (systems.TopicSession, error) {
	view, err := describe(ctx, s.direct(), n.TCP)
	if err != nil {
		return nil, err
	}
	return topicSession{SideTopic: t, system: s, route: s.direct(), node: n, view: view}, nil
}

type topicSession struct {
	systems.SideTopic
	system *System
	route  route
	node   systems.Node
	view   metadata
}

func (topicSession) Close() {}

// refusal marks the error of a step that comes before a request.
func refusal(err error) error { return fmt.Errorf("%w: %w", systems.ErrRefused, err) }

// partitionOf returns a lane's partition. Its leader has confirmed that it knows the topic's ID,
// because the later requests name the topic, and a leader may be slow to apply a re-creation.
func (t topicSession) partitionOf(ctx context.Context, lane string) (sidePartition, error) {
	topic, exists := t.view.topic(t.Name)
	number := slices.Index(sidetopic.Lanes(), lane)
	if !exists || t.system.wasDeleted(topic) || number >= len(topic.Partitions) {
		return sidePartition{}, refusal(fmt.Errorf("%s does not know the topic %s", t.node.Name, t.Name))
	}
	p := sidePartition{t.Name, topic.TopicID, int32(number), t.view.addressOf(topic.Partitions[number].Leader)}
	if p.leader == "" {
		return p, refusal(fmt.Errorf("partition %d of %s has no leader", number, t.Name))
	}
	if _, err := p.fetchBatches(ctx, t.route, 0); err != nil && !errors.Is(err, kerr.OffsetOutOfRange) {
		return p, refusal(p.failed(err))
	}
	return p, nil
}

func (t topicSession) Send(ctx context.Context, lane, body string) (int64, error) {
	p, err := t.partitionOf(ctx, lane)
	if err != nil {
		return 0, err
	}
	return p.append(ctx, t.route, kafka.Message{Key: []byte(body), Value: []byte(body)})
}

// laneReader is a lane's consumer.
type laneReader struct {
	sidePartition
	group laneGroup
	at    int64 // the offset from which it reads
}

// readerOf returns a lane's consumer. Without a committed offset that is still in the log, it starts
// at the oldest message, as with auto.offset.reset=earliest.
func (t topicSession) readerOf(ctx context.Context, lane string) (r laneReader, err error) {
	r.sidePartition, err = t.partitionOf(ctx, lane)
	if err != nil {
		return r, err
	}
	r.group, err = t.groupOf(ctx, lane)
	if err != nil {
		return r, err
	}
	committed, err := r.group.committed(ctx)
	if err != nil {
		return r, err
	}
	oldest, err := r.offset(ctx, t.route, earliestOffset)
	r.at = max(committed, oldest)
	return r, err
}

func (t topicSession) Receive(ctx context.Context, lane string, most int) (deliveries []systems.TopicDelivery, err error) {
	r, err := t.readerOf(ctx, lane)
	if err != nil {
		return nil, err
	}
	batches, err := r.fetchBatches(ctx, t.route, r.at)
	if err != nil {
		return nil, r.failed(err)
	}
	got, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Offset: r.at}, batches, kgo.DefaultDecompressor(), nil)
	for _, record := range got.Records[:min(most, len(got.Records))] {
		finish := func(ctx context.Context) error { return r.group.commit(ctx, record.Offset+1) }
		deliveries = append(deliveries, systems.TopicDelivery{Body: string(record.Value), Position: record.Offset, Finish: finish})
	}
	return deliveries, r.failed(got.Err)
}

func (t topicSession) Backlog(ctx context.Context, lane string) (int64, error) {
	r, err := t.readerOf(ctx, lane)
	if err != nil {
		return 0, err
	}
	end, err := r.end(ctx, t.route)
	return max(0, end-r.at), err
}

func (t topicSession) Request(ctx context.Context, r systems.TopicRequest) error {
	switch r.Name {
	case sidetopic.CreateTopic:
		return t.create(ctx, r.Replicas)
	case sidetopic.DeleteTopic:
		return t.system.DeleteTopic(ctx, t.node, t.Name)
	case sidetopic.CreateConsumer, sidetopic.ResetOffsets:
		return t.rewind(ctx, r.Lane)
	case sidetopic.DeleteConsumer:
		group, err := t.groupOf(ctx, r.Lane)
		if err != nil {
			return err
		}
		return group.delete(ctx)
	case sidetopic.Trim:
		return t.trim(ctx, r)
	case sidetopic.Scale, sidetopic.Reassign:
		return t.move(ctx, r)
	}
	return fmt.Errorf("%w: Kafka has no operation %s", systems.ErrUnsupported, r.Name)
}

func (t topicSession) create(ctx context.Context, replicas int) error {
	if err := t.system.unregisterRemoved(ctx, t.node); err != nil {
		return refusal(err)
	}
	// The index keeps the brokers' size. With a smaller one, Kafka 4.4.0 can fail to start, for a setting that
	// neither the user nor the seed has chosen.
	configs := map[string]string{"compression.type": t.Settings["compression"]}
	if t.Settings["cleanup"] == "compact" {
		configs["cleanup.policy"] = "compact,delete" // Kafka trims no topic that is only compacted
		configs["min.cleanable.dirty.ratio"] = "0.01"
	}
	// Kafka's default of a week. The brokers' own limit may be seconds, and a follower that rolls the segments
	// of every topic so often cannot catch up on a small machine.
	configs["segment.ms"] = "604800000"
	if t.Settings["segments"] == "short" {
		configs["segment.ms"] = "3000"
	}
	err := t.system.requestTopicWith(ctx, t.node, sideTopic(t.Name, replicas, configs), false)
	if errors.Is(err, kerr.TopicAlreadyExists) {
		return nil
	}
	return err
}

// rewind commits the start of a lane's partition. A new consumer does so too, because Kafka removes
// the offsets of a deleted topic only eventually.
func (t topicSession) rewind(ctx context.Context, lane string) error {
	if _, err := t.partitionOf(ctx, lane); err != nil {
		return err
	}
	group, err := t.groupOf(ctx, lane)
	if err != nil {
		return err
	}
	return group.commit(ctx, 0)
}

func (t topicSession) trim(ctx context.Context, r systems.TopicRequest) error {
	p, err := t.partitionOf(ctx, r.Lane)
	if err != nil {
		return err
	}
	request := kmsg.NewPtrDeleteRecordsRequest()
	request.TimeoutMillis = laneTimeoutMillis
	request.Topics = []kmsg.DeleteRecordsRequestTopic{{
		Topic: t.Name, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: p.number, Offset: r.Position}},
	}}
	response, err := ask[*kmsg.DeleteRecordsResponse](ctx, t.route, p.leader, 2, request)
	if err != nil {
		return err
	}
	if len(response.Topics) == 0 || len(response.Topics[0].Partitions) == 0 {
		return errNoPartition
	}
	return errorOf(response.Topics[0].Partitions[0].ErrorCode, nil)
}

// laneTimeoutMillis is how long a broker may wait for the replicas before it answers.
const laneTimeoutMillis = 3000

// move starts a reassignment, and then asks for the preferred leaders.
func (t topicSession) move(ctx context.Context, r systems.TopicRequest) error {
	brokers, err := t.system.idsOf(t.view, r.Members)
	if err != nil {
		return refusal(err)
	}
	goal, err := place(t.view, []string{t.Name}, func(partition int, replicas []int32) []int32 {
		replicas = resized(partition+r.Turn, replicas, brokers, r.Replicas)
		if r.Name == sidetopic.Reassign {
			return movedOff(partition+r.Turn, replicas, brokers, replicas[0])
		}
		return replicas
	})
	if err != nil {
		return refusal(err)
	}
	if err := goal.reassign(ctx, t.route, t.node.TCP); err != nil {
		return err
	}
	_ = electPreferred(ctx, t.route, t.node.TCP, t.view, goal.topics()) // a new replica cannot lead yet
	return nil
}
