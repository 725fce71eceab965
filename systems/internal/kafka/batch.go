package kafka

import (
	"bytes"
	"context"
	"errors"
	"hash/crc32"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/workload"
)

// This file encodes and sends record batches that have a producer ID, which kafka-go cannot do.

// codec is one compression codec in the terms of both client libraries. The zero value is none.
type codec struct {
	kafkaGo kafka.Compression
	franzGo kgo.CompressionCodec
}

// codecs has the values of the "compression" setting.
var codecs = map[string]codec{
	"gzip": {kafka.Gzip, kgo.GzipCompression()}, "snappy": {kafka.Snappy, kgo.SnappyCompression()},
	"lz4": {kafka.Lz4, kgo.Lz4Compression()}, "zstd": {kafka.Zstd, kgo.ZstdCompression()},
}

const transactionalBatch = 1 << 4 // a bit of a batch's attributes

// Kafka 4 and Redpanda both accept these versions of a request.
const (
	plainProduce           = 7 // outside the newer transaction protocol
	initProducerVersion    = 1
	findCoordinatorVersion = 2
)

// encode completes a batch, whose producer and first sequence number are set, with the messages.
func (p *producer) encode(batch kmsg.RecordBatch, topic string, sends []workload.Send) ([]byte, error) {
	for i, one := range sends {
		value, err := valueOf(topic, one)
		if err != nil {
			return nil, err
		}
		record := kmsg.Record{OffsetDelta: int32(i), Key: recordKey(one), Value: value, Headers: []kmsg.Header{{Key: checksum, Value: []byte(sumOf(value))}}}
		record.Length = int32(len(record.AppendTo(nil)) - 1) // subtract the length field, which takes one byte while it is 0
		batch.Records = record.AppendTo(batch.Records)
	}
	if p.compressor != nil {
		compressed, used := p.compressor.Compress(new(bytes.Buffer), batch.Records)
		if used == kgo.CodecError {
			return nil, errors.New("the batch could not be compressed")
		}
		batch.Records, batch.Attributes = compressed, batch.Attributes|int16(used)
	}
	const upToLength, upToSum = 12, 21 // where the batch's length and checksum fields end
	now := time.Now().UnixMilli()
	batch.PartitionLeaderEpoch, batch.Magic, batch.FirstTimestamp, batch.MaxTimestamp = -1, 2, now, now
	batch.NumRecords, batch.LastOffsetDelta = int32(len(sends)), int32(len(sends)-1)
	written := batch.AppendTo(nil)
	batch.Length = int32(len(written) - upToLength)
	batch.CRC = int32(crc32.Checksum(written[upToSum:], crc32.MakeTable(crc32.Castagnoli)))
	return batch.AppendTo(nil), nil
}

// produceRequest returns the request that appends an encoded batch to a partition, with acks=all.
func produceRequest(topic string, partition int, batch []byte) *kmsg.ProduceRequest {
	request := kmsg.NewPtrProduceRequest()
	request.Version, request.Acks, request.TimeoutMillis = plainProduce, -1, int32(requestTimeout.Milliseconds())
	request.Topics = []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: int32(partition), Records: batch}}}}
	return request
}

// produce sends a produceRequest to its partition's leader once, and returns the batch's offset.
func (s *session) produce(ctx context.Context, request *kmsg.ProduceRequest) (offset int64, err error) {
	defer func() {
		if err != nil {
			s.changeContact()
		}
	}()
	leader, err := s.leaderOf(ctx, request.Topics[0].Topic, int(request.Topics[0].Partitions[0].Partition))
	if err != nil {
		return 0, err
	}
	answer, err := s.send(ctx, leader, request)
	if err != nil {
		return 0, err
	}
	topics := answer.(*kmsg.ProduceResponse).Topics
	if len(topics) == 0 || len(topics[0].Partitions) == 0 {
		return 0, errors.New("the response to a produce request is empty")
	}
	return topics[0].Partitions[0].BaseOffset, kerr.ErrorForCode(topics[0].Partitions[0].ErrorCode)
}
