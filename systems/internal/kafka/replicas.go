package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/internal/wait"
	"pestle/systems"
	"pestle/workload"
)

// This file reads each replica of a topic as a consumer that fetches from followers does.

var _ systems.ReplicaReader = (*System)(nil)

const (
	// inSyncWithin is how long a replica may take to catch up. A leader removes a follower from the
	// ISR after at most 1.5 times replica.lag.time.max.ms, which is 30 s by default. A follower that
	// is behind for longer, and still in the ISR, is read as it is.
	inSyncWithin = 50 * time.Second
	inSyncPoll   = 250 * time.Millisecond
)

// ReadReplicas implements systems.ReplicaReader. It includes the records of aborted transactions.
func (s *System) ReadReplicas(ctx context.Context, members []systems.Node, topic string, _ []string) ([]systems.ReplicaContent, error) {
	m, viewer, err := s.describeAny(ctx, members)
	if err != nil {
		return nil, err
	}
	t, _ := m.topic(topic)
	if len(t.Partitions) == 0 || s.wasDeleted(t) {
		return nil, fmt.Errorf("%s does not know the topic %s", viewer.Name, topic)
	}
	found := make([][]systems.ReplicaContent, len(t.Partitions))
	var all sync.WaitGroup
	for i, p := range t.Partitions {
		all.Go(func() {
			r := partitionReading{system: s, members: members, topic: topic, topicID: t.TopicID, view: m, partition: p, end: -1}
			found[i] = r.readAll(ctx)
		})
	}
	all.Wait()
	return slices.Concat(found...), nil
}

// partitionReading reads the replicas of one partition.
type partitionReading struct {
	system  *System
	members []systems.Node
	topic   string
	topicID [16]byte // zero on a broker that has no topic IDs

	view      metadata
	partition kmsg.MetadataResponseTopicPartition // in that view
	end       int64                               // the leader's log end offset, or -1 before it is known
}

func (r *partitionReading) readAll(ctx context.Context) (list []systems.ReplicaContent) {
	contents := map[int32]systems.ReplicaContent{}
	for began := time.Now(); ; {
		overdue := time.Since(began) >= inSyncWithin
		unsettled, complete := r.refresh(ctx), true
		for _, id := range r.partition.Replicas {
			content, tried := contents[id]
			if tried && (content.Unread == "" || ctx.Err() != nil) { // an expired context would hide the reason
				continue
			}
			content = systems.ReplicaContent{Node: r.nameOf(id), Part: strconv.Itoa(int(r.partition.Partition))}
			err := unsettled
			if err == nil {
				content.Messages, err = r.readReplica(ctx, id, overdue)
			}
			if err != nil {
				content.Unread, complete = err.Error(), false
			}
			contents[id] = content
		}
		if complete || overdue || !wait.Sleep(ctx, inSyncPoll) {
			break
		}
	}
	for _, id := range r.partition.Replicas {
		list = append(list, contents[id])
	}
	slices.SortFunc(list, func(a, b systems.ReplicaContent) int { return cmp.Compare(a.Node, b.Node) })
	return list
}

func (r *partitionReading) nameOf(id int32) string {
	for _, n := range r.members {
		if r.system.idOf(r.view, n) == id {
			return n.Name
		}
	}
	return fmt.Sprint("broker ", id)
}

// refresh updates the partition's leader and ISR. The first time that a leader answers, it also
// takes the offset that the replicas must reach.
func (r *partitionReading) refresh(ctx context.Context) error {
	m, viewer, err := r.system.describeAny(ctx, r.members)
	if err != nil {
		return err
	}
	t, _ := m.topic(r.topic)
	i := slices.IndexFunc(t.Partitions, func(p kmsg.MetadataResponseTopicPartition) bool { return p.Partition == r.partition.Partition })
	if i < 0 || t.TopicID != r.topicID {
		return fmt.Errorf("%s does not know the partition", viewer.Name)
	}
	if t.Partitions[i].LeaderEpoch > r.partition.LeaderEpoch { // the new leader may have a shorter log
		r.end = -1
	}
	if t.Partitions[i].LeaderEpoch >= r.partition.LeaderEpoch {
		r.view, r.partition = m, t.Partitions[i]
	}
	leader := r.view.addressOf(r.partition.Leader)
	switch {
	case leader == "":
		return errors.New("the partition has no leader")
	case r.end >= 0:
		return nil
	}
	// Only a leader that knows its high watermark answers a consumer's request for offsets.
	if _, err := (sidePartition{r.topic, r.topicID, r.partition.Partition, leader}).end(ctx, r.system.direct()); err != nil {
		return err
	}
	end, err := r.inspector(leader).offset(ctx, leader, r.partition.Partition, latestOffset)
	if err == nil {
		r.end = end
	}
	return err
}

func (r *partitionReading) inspector(address string) *inspector {
	return &inspector{route: r.system.direct(), address: address, topic: r.topic}
}

// readReplica returns the records of a broker that is in sync. If overdue is true, a log that is
// shorter than the leader's counts as complete.
func (r *partitionReading) readReplica(ctx context.Context, id int32, overdue bool) (messages []systems.StoredMessage, err error) {
	address, number := r.view.addressOf(id), r.partition.Partition
	switch {
	case address == "":
		return nil, errors.New("it is offline")
	case !slices.Contains(r.partition.ISR, id):
		return nil, errors.New("it is not in the ISR")
	}
	end, err := r.inspector(address).offset(ctx, address, number, latestOffset)
	if err != nil {
		return nil, err
	}
	if end < r.end && !overdue {
		return nil, fmt.Errorf("its log ends at offset %d, and the leader's at %d", end, r.end)
	}
	at, err := r.inspector(address).offset(ctx, address, number, earliestOffset)
	if err != nil {
		return nil, err
	}
	for end = min(end, r.end); at < end; {
		response, err := r.fetch(ctx, address, at)
		if err != nil {
			return nil, err
		}
		if response.HighWatermark < end { // a follower learns it with its next fetch
			return nil, fmt.Errorf("it has committed only %d of %d offsets", response.HighWatermark, end)
		}
		got, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Offset: at}, response, kgo.DefaultDecompressor(), nil)
		for _, record := range got.Records {
			messages = append(messages, r.describe(record))
		}
		switch {
		case got.Err != nil:
			return nil, got.Err
		case len(response.RecordBatches) == 0: // compaction has removed the last records
			return messages, nil
		case next <= at:
			return nil, fmt.Errorf("offset %d cannot be read", at)
		}
		at = next
	}
	return messages, nil
}

// fetch reads from a broker's own replica. It names the topic by its ID if it can, because a broker
// may still have an earlier topic of the same name.
func (r *partitionReading) fetch(ctx context.Context, address string, at int64) (*kmsg.FetchResponseTopicPartition, error) {
	if r.system.direct().external {
		return r.inspector(address).fetch(ctx, r.partition.Partition, at, readUncommitted)
	}
	return sidePartition{r.topic, r.topicID, r.partition.Partition, address}.fetchBatches(ctx, r.system.direct(), at)
}

func (r *partitionReading) describe(record *kgo.Record) systems.StoredMessage {
	m := kafka.Message{Topic: r.topic, Key: record.Key, Value: record.Value}
	for _, h := range record.Headers {
		m.Headers = append(m.Headers, kafka.Header{Key: h.Key, Value: h.Value})
	}
	at, id := position(int(r.partition.Partition), record.Offset), idOf(m)
	if _, err := workload.ParseID(id); err != nil || contradictsChecksum(m) {
		return systems.StoredMessage{Body: string(record.Value), Position: at}
	}
	return systems.StoredMessage{ID: id, Position: at}
}
