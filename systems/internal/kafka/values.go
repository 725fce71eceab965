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

	"pestle/systems"
)

// This file implements systems.ValueStore with a compacted topic of one partition. A position is
// an offset, and a deletion is a tombstone.

var _ systems.ValueStore = (*System)(nil)

// CreateStore implements systems.ValueStore. Segments are short-lived, because Kafka never compacts
// the newest one. The brokers' configuration decides how long tombstones stay.
func (s *System) CreateStore(ctx context.Context, n systems.Node, store string) error {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.TimeoutMillis = adminTimeoutMillis
	request.Topics = []kmsg.CreateTopicsRequestTopic{{
		Topic: store, NumPartitions: 1, ReplicationFactor: int16(s.Copies()),
		Configs: []kmsg.CreateTopicsRequestTopicConfig{
			{Name: "min.insync.replicas", Value: kmsg.StringPtr(strconv.Itoa(majority(s.Copies())))},
			{Name: "cleanup.policy", Value: kmsg.StringPtr("compact")},
			{Name: "min.cleanable.dirty.ratio", Value: kmsg.StringPtr("0.01")},
			{Name: "segment.ms", Value: kmsg.StringPtr("3000")},
		},
	}}
	response, err := ask[*kmsg.CreateTopicsResponse](ctx, s.direct(), n.TCP, 7, request)
	if err != nil {
		return err
	}
	for _, t := range response.Topics {
		err = errors.Join(err, errorOf(t.ErrorCode, t.ErrorMessage, kerr.TopicAlreadyExists))
	}
	return err
}

// WritesConditionally implements systems.ValueStore.
func (*System) WritesConditionally() bool { return false }

// WriteValue implements systems.ValueStore. It waits for all in-sync replicas.
func (s *System) WriteValue(ctx context.Context, n systems.Node, store string, w systems.ValueWrite) (int64, error) {
	partitions, err := s.partitionsOf(ctx, n, store)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", systems.ErrRefused, err)
	}
	socket, err := s.direct().dial(ctx, "tcp", partitions[0].leader)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", systems.ErrRefused, err)
	}
	conn := kafka.NewConn(socket, store, 0)
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	deadline, _ := ctx.Deadline()
	if err := errors.Join(conn.SetRequiredAcks(int(kafka.RequireAll)), conn.SetDeadline(deadline)); err != nil {
		return 0, err
	}
	_, _, offset, _, err := conn.WriteCompressedMessagesAt(nil, kafka.Message{Key: []byte(w.Key), Value: w.Value})
	if refused(err, kafka.RequireAll) {
		err = fmt.Errorf("%w: %w", systems.ErrRefused, err)
	}
	return offset, err
}

// StoreReplicas implements systems.ValueStore.
func (s *System) StoreReplicas(ctx context.Context, members []systems.Node, store string) ([]systems.Node, error) {
	m, viewer, err := s.describeAny(ctx, members)
	if err != nil {
		return nil, err
	}
	t, _ := m.topic(store)
	if len(t.Partitions) == 0 {
		return nil, fmt.Errorf("%s does not know the topic %s", viewer.Name, store)
	}
	return slices.DeleteFunc(slices.Clone(members), func(n systems.Node) bool { return !slices.Contains(t.Partitions[0].Replicas, s.idOf(m, n)) }), nil
}

// ReadValues implements systems.ValueStore. It reads up to the replica's high watermark.
func (s *System) ReadValues(ctx context.Context, n systems.Node, store string) (map[string]systems.StoredValue, error) {
	replica, found := inspector{route: s.direct(), address: n.TCP, topic: store}, map[string]systems.StoredValue{}
	at, err := replica.offset(ctx, n.TCP, 0, earliestOffset)
	if err != nil {
		return nil, err
	}
	for {
		response, err := replica.fetch(ctx, 0, at, readUncommitted)
		if err != nil {
			return nil, err
		}
		got, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Offset: at}, response, kgo.DefaultDecompressor(), nil)
		for _, r := range got.Records {
			found[string(r.Key)] = systems.StoredValue{Value: r.Value, Position: r.Offset}
		}
		switch {
		case got.Err != nil || next >= response.HighWatermark:
			return found, got.Err
		case next == at:
			return nil, fmt.Errorf("%s returns nothing at offset %d, although it ends at %d", store, at, response.HighWatermark)
		}
		at = next
	}
}
