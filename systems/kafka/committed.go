package kafka

import (
	"context"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// fetchCommitted is the fetcher for transactional topics. It skips aborted messages, which
// kafka-go does not do, and stops at the first open transaction.
func (r route) fetchCommitted(ctx context.Context, conn *kafka.Conn, topic string, partition int, at int64) (list []kafka.Message, next int64, err error) {
	one := kmsg.NewFetchRequestTopicPartition()
	one.Partition, one.FetchOffset, one.PartitionMaxBytes = int32(partition), at, fetchBytes
	request := kmsg.NewPtrFetchRequest()
	request.Version, request.MaxWaitMillis, request.MinBytes, request.MaxBytes, request.IsolationLevel = 11, int32(fetchWait.Milliseconds()), 1, fetchBytes, 1
	request.Topics = []kmsg.FetchRequestTopic{{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{one}}}
	answer, err := r.roundTrip(ctx, addressOf(conn.Broker()), request)
	if err != nil {
		return nil, at, err
	}
	topics := answer.(*kmsg.FetchResponse).Topics
	if len(topics) == 0 || len(topics[0].Partitions) == 0 {
		return nil, at, nil
	}
	p := &topics[0].Partitions[0]
	if p.ErrorCode != 0 {
		return nil, at, kafka.Error(p.ErrorCode)
	}
	got, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Offset: at, IsolationLevel: kgo.ReadCommitted(), Topic: topic, Partition: int32(partition)},
		p, kgo.DefaultDecompressor(), nil)
	for _, r := range got.Records {
		m := kafka.Message{Topic: topic, Partition: partition, Offset: r.Offset, Key: r.Key, Value: r.Value}
		for _, h := range r.Headers {
			m.Headers = append(m.Headers, kafka.Header{Key: h.Key, Value: h.Value})
		}
		list = append(list, m)
	}
	return list, next, got.Err
}
