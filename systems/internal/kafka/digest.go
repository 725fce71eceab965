package kafka

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// This file summarises a broker's own copy of a partition, so that replicas can be compared.
// Each replica trims and compacts its log by itself, so a summary covers only what Kafka
// promises to be equal: the offsets that all replicas still have and, in a compacted topic, the
// last committed value of each key.

// maxDigestBytes is the largest partition whose content is compared.
const maxDigestBytes = 64 << 20

// Isolation levels of a fetch request.
const readUncommitted, readCommitted = 0, 1

// logDigest accumulates the responses to consecutive fetches.
type logDigest interface {
	fmt.Stringer
	// add consumes the response to a fetch at the given offset, and returns the next offset.
	add(p *kmsg.FetchResponseTopicPartition, at int64) (next int64, err error)
}

// digest summarises the broker's replica of a partition, whose log spans start to end. Only
// contents with the same scope are comparable. The scope is "" for a whole log, and otherwise a
// phrase to append to the replica's position.
func (in *inspector) digest(ctx context.Context, p kmsg.MetadataResponseTopicPartition, start, end int64) (scope, content string, err error) {
	at, err := in.commonStart(ctx, p, start)
	if err != nil {
		return "", "", err
	}
	compacted, err := in.isCompacted(ctx)
	if err != nil {
		return "", "", err
	}
	if at > 0 {
		scope = fmt.Sprint(", compared from offset ", at)
	}
	sum, isolation := logDigest(&batchDigest{}), int8(readUncommitted)
	if compacted {
		sum, isolation, scope = keyDigest{}, readCommitted, scope+", compacted"
	}
	for size := 0; at < end; {
		got, err := in.fetch(ctx, p.Partition, at, isolation)
		if err != nil {
			return "", "", err
		}
		next, err := sum.add(got, at)
		switch size += len(got.RecordBatches); {
		case err != nil:
			return "", "", err
		case size > maxDigestBytes:
			return "", "", fmt.Errorf("the log has more than %d bytes", maxDigestBytes)
		case next > end:
			return "", "", errors.New("the log is still growing")
		case next > at:
			at = next
		case compacted && len(got.RecordBatches) == 0 && got.LastStableOffset >= end:
			at = end // compaction removed the last records
		default:
			return "", "", fmt.Errorf("offset %d cannot be read yet", at)
		}
	}
	return scope, sum.String(), nil
}

// commonStart returns the first offset that all in-sync replicas of a partition still have.
// start is that of the broker's own log.
func (in *inspector) commonStart(ctx context.Context, p kmsg.MetadataResponseTopicPartition, start int64) (int64, error) {
	for _, id := range p.ISR {
		if address, asked := in.peers[id]; asked {
			other, err := in.offset(ctx, address, p.Partition, earliestOffset)
			if err != nil {
				return 0, fmt.Errorf("broker %d: %w", id, err)
			}
			start = max(start, other)
		}
	}
	return start, nil
}

// isCompacted reports whether the broker compacts the topic.
func (in *inspector) isCompacted(ctx context.Context) (bool, error) {
	const policy = "cleanup.policy"
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Version = 1
	request.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: in.topic, ConfigNames: []string{policy}}}
	answer, err := in.route.roundTrip(ctx, in.address, request)
	if err != nil {
		return false, err
	}
	for _, resource := range answer.(*kmsg.DescribeConfigsResponse).Resources {
		for _, c := range resource.Configs {
			if c.Name == policy && c.Value != nil {
				return strings.Contains(*c.Value, "compact"), nil
			}
		}
	}
	return false, fmt.Errorf("the broker does not report the topic's %s", policy)
}

// fetch reads from the broker's own replica of a partition.
func (in *inspector) fetch(ctx context.Context, partition int32, at int64, isolation int8) (*kmsg.FetchResponseTopicPartition, error) {
	request, want := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
	want.Partition, want.FetchOffset, want.PartitionMaxBytes = partition, at, 4<<20
	request.Version, request.ReplicaID, request.IsolationLevel = 11, -1, isolation // since version 11, a consumer may read from a follower
	request.Topics = []kmsg.FetchRequestTopic{{Topic: in.topic, Partitions: []kmsg.FetchRequestTopicPartition{want}}}
	answer, err := in.route.roundTrip(ctx, in.address, request)
	if err != nil {
		return nil, err
	}
	topics := answer.(*kmsg.FetchResponse).Topics
	if len(topics) == 0 || len(topics[0].Partitions) == 0 {
		return nil, errors.New("the response to a fetch is empty")
	}
	return &topics[0].Partitions[0], kerr.ErrorForCode(topics[0].Partitions[0].ErrorCode)
}

// batchDigest is a checksum of record batches and their offsets. Followers copy batches
// unchanged, so a gap that only one replica has is a difference.
type batchDigest struct {
	batches int
	crc     uint32
}

func (d *batchDigest) String() string {
	return fmt.Sprintf("%d batches with checksum %08x", d.batches, d.crc)
}

// add implements logDigest. It ignores a last batch that the size limit of the fetch has cut.
func (d *batchDigest) add(p *kmsg.FetchResponseTopicPartition, at int64) (int64, error) {
	const lengthAt, lengthEnd, crcAt, lastDeltaAt, headerSize = 8, 12, 17, 23, 61
	for data := p.RecordBatches; len(data) >= headerSize; {
		size := lengthEnd + int64(binary.BigEndian.Uint32(data[lengthAt:]))
		if size < headerSize || size > int64(len(data)) {
			break
		}
		if last := int64(binary.BigEndian.Uint64(data)) + int64(binary.BigEndian.Uint32(data[lastDeltaAt:])); last >= at {
			d.crc = crc32.Update(crc32.Update(d.crc, crc32.IEEETable, data[:lengthAt]), crc32.IEEETable, data[crcAt:size])
			d.batches, at = d.batches+1, max(at, last+1)
		}
		data = data[size:]
	}
	return at, nil
}

// keyDigest holds a checksum of the last committed record of each key that is not deleted.
// Compaction does not change it.
type keyDigest map[string]uint32

func (d keyDigest) String() string {
	var sum uint32
	for _, crc := range d {
		sum += crc
	}
	return fmt.Sprintf("%d committed keys with checksum %08x", len(d), sum)
}

// add implements logDigest.
func (d keyDigest) add(p *kmsg.FetchResponseTopicPartition, at int64) (int64, error) {
	got, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Offset: at, IsolationLevel: kgo.ReadCommitted()}, p, kgo.DefaultDecompressor(), nil)
	for _, r := range got.Records {
		if r.Key == nil || r.Value == nil { // compaction removes records without a key, and tombstones
			delete(d, string(r.Key))
			continue
		}
		d[string(r.Key)] = crc32.ChecksumIEEE(fmt.Appendf(nil, "%d %q %q %q", r.Offset, r.Key, r.Value, r.Headers))
	}
	return next, got.Err
}
