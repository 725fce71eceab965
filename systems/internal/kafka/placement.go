package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// placement gives the broker IDs of the replicas of each partition, by topic and partition
// number. The first replica is the preferred leader.
type placement map[string][][]int32

// place returns a placement of the topics, in which choose has mapped the current replicas
// of each partition to the new ones.
func place(m metadata, topics []string, choose func(partition int, replicas []int32) []int32) (placement, error) {
	p := placement{}
	for _, name := range topics {
		t, exists := m.topic(name)
		if !exists {
			return nil, fmt.Errorf("the broker does not know the topic %s", name)
		}
		for i, partition := range t.Partitions {
			p[name] = append(p[name], choose(i, slices.Clone(partition.Replicas)))
		}
	}
	return p, nil
}

// resized returns a list of count replicas, or of all brokers if there are fewer. It keeps
// the first replicas that are among the brokers. Further ones are taken from the brokers in
// turn, starting at a different one for each partition.
func resized(partition int, replicas, brokers []int32, count int) []int32 {
	list := slices.DeleteFunc(slices.Clone(replicas), func(id int32) bool { return !slices.Contains(brokers, id) })
	for i := range brokers {
		if id := brokers[(partition+i)%len(brokers)]; !slices.Contains(list, id) {
			list = append(list, id)
		}
	}
	return list[:min(count, len(list))]
}

// movedOff returns the replicas with the broker "from" exchanged for another. If every
// broker has a replica already, it becomes the last choice as leader.
func movedOff(partition int, replicas, brokers []int32, from int32) []int32 {
	if !slices.Contains(replicas, from) {
		return replicas
	}
	list := resized(partition, replicas, without(brokers, from), len(replicas))
	if len(list) < len(replicas) {
		list = append(list, from)
	}
	return list
}

func without(ids []int32, id int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(other int32) bool { return other == id })
}

func (p placement) topics() []string { return slices.Sorted(maps.Keys(p)) }

// request starts the reassignment. It first lowers min.insync.replicas of the topics that
// lose replicas, which would otherwise reject every write.
func (p placement) request(ctx context.Context, by route, address string, m metadata) error {
	for _, name := range p.topics() {
		if t, _ := m.topic(name); len(t.Partitions) > 0 && len(p[name][0]) < len(t.Partitions[0].Replicas) {
			if err := setMinInSync(ctx, by, address, name, majority(len(p[name][0]))); err != nil {
				return err
			}
		}
	}
	return p.reassign(ctx, by, address)
}

// reassign starts the reassignment, and changes no configuration.
func (p placement) reassign(ctx context.Context, by route, address string) error {
	request := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	request.TimeoutMillis = adminTimeoutMillis
	for _, name := range p.topics() {
		topic := kmsg.AlterPartitionAssignmentsRequestTopic{Topic: name}
		for i, replicas := range p[name] {
			topic.Partitions = append(topic.Partitions, kmsg.AlterPartitionAssignmentsRequestTopicPartition{Partition: int32(i), Replicas: replicas})
		}
		request.Topics = append(request.Topics, topic)
	}
	response, err := ask[*kmsg.AlterPartitionAssignmentsResponse](ctx, by, address, 0, request)
	if err != nil {
		return err
	}
	if err := errorOf(response.ErrorCode, response.ErrorMessage); err != nil {
		return fmt.Errorf("reassign partitions: %w", err)
	}
	for _, t := range response.Topics {
		for _, partition := range t.Partitions {
			if err := errorOf(partition.ErrorCode, partition.ErrorMessage); err != nil {
				return fmt.Errorf("reassign partition %d of %s: %w", partition.Partition, t.Topic, err)
			}
		}
	}
	return nil
}

// reached returns an error that names a partition which does not yet have the replicas
// in p, all in sync.
func (p placement) reached(m metadata) error {
	for _, name := range p.topics() {
		t, _ := m.topic(name)
		if len(t.Partitions) < len(p[name]) {
			return fmt.Errorf("%s has %d of %d partitions", name, len(t.Partitions), len(p[name]))
		}
		for i, want := range p[name] {
			if got := t.Partitions[i]; !slices.Equal(got.Replicas, want) || len(got.ISR) < len(want) {
				return fmt.Errorf("partition %d of %s has the replicas %v, of which %v are in sync; it should have %v", i, name, got.Replicas, got.ISR, want)
			}
		}
	}
	return nil
}

// electPreferred asks for the first replica of each partition of the topics as its leader.
// It returns nil if that is the leader already, or has become it.
func electPreferred(ctx context.Context, by route, address string, m metadata, topics []string) error {
	request := kmsg.NewPtrElectLeadersRequest()
	request.TimeoutMillis = adminTimeoutMillis
	for _, name := range topics {
		t, exists := m.topic(name)
		if !exists {
			return fmt.Errorf("the broker does not know the topic %s", name)
		}
		one := kmsg.ElectLeadersRequestTopic{Topic: name}
		for _, p := range t.Partitions {
			one.Partitions = append(one.Partitions, p.Partition)
		}
		request.Topics = append(request.Topics, one)
	}
	response, err := ask[*kmsg.ElectLeadersResponse](ctx, by, address, 2, request)
	if err != nil {
		return err
	}
	if err := errorOf(response.ErrorCode, nil); err != nil {
		return fmt.Errorf("elect the preferred leaders: %w", err)
	}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			if err := errorOf(p.ErrorCode, p.ErrorMessage, kerr.ElectionNotNeeded); err != nil {
				return fmt.Errorf("elect the preferred leader of partition %d of %s: %w", p.Partition, t.Topic, err)
			}
		}
	}
	return nil
}

// setMinInSync sets min.insync.replicas of a topic.
func setMinInSync(ctx context.Context, by route, address, topic string, count int) error {
	return setTopicConfig(ctx, by, address, topic, "min.insync.replicas", count)
}

func setTopicConfig(ctx context.Context, by route, address, topic, name string, value int) error {
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: kmsg.StringPtr(strconv.Itoa(value))}},
	}}
	response, err := ask[*kmsg.IncrementalAlterConfigsResponse](ctx, by, address, 1, request)
	if err == nil {
		for _, r := range response.Resources {
			err = errors.Join(err, errorOf(r.ErrorCode, r.ErrorMessage))
		}
	}
	if err != nil {
		return fmt.Errorf("set %s of %s: %w", name, topic, err)
	}
	return nil
}
