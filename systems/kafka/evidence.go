package kafka

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/systems"
)

// LogPatterns implements systems.LogClassifier.
func (*System) LogPatterns() systems.LogPatterns {
	return systems.LogPatterns{
		Ignore: []string{`^SLF4J`, `log4j`, `^WARNING: .*(Unsafe|restricted method|native access)`},
		Serious: []string{
			`found a corrupted`, `found invalid messages`, `CorruptRecord`, `stray`, `non-monotonic`, `unclean leader election`, `below high watermark`, `OffsetsOutOfOrder`,
			`UnexpectedAppendOffset`, `fatal (fault|error|exception)`, `uncaught exception`, `all log dirs .* have failed`, `halting`,
			`unexpected error($|[^ ]| [^h])`, // not "unexpected error handling request", which every election causes
		},
		Expected: []string{
			`could not be established`, `disconnected`, `connection to .* failed`, `error connecting to node`, `error in response for fetch`, `error sending fetch request`,
			`NOT_LEADER_OR_FOLLOWER`, `NotLeaderOrFollower`, `NOT_CONTROLLER`, `NotController`, `NotEnoughReplicas`, `FENCED_LEADER_EPOCH`, `UNKNOWN_LEADER_EPOCH`, `UNKNOWN_TOPIC_(ID|OR_PARTITION)`,
			`unable to (send a heartbeat|register)`, `DUPLICATE_BROKER_REGISTRATION`, `DuplicateBrokerRegistration`, `renouncing the leadership`, `performing controller activation`, `TOPIC_ALREADY_EXISTS`,
		},
		Variable: []string{`^\[.*?\] (WARN|ERROR) `, `\b[\w-]{22}\b`}, // thread names and UUIDs
	}
}

const (
	// debuggingReplica is the replica ID for which any replica reports its own offsets.
	debuggingReplica = -2

	// maxDigestBytes is the largest partition whose content is compared.
	maxDigestBytes = 64 << 20
)

// inspector asks one broker about a topic.
type inspector struct {
	systems.View
	address, topic string
	ends           map[int32]int64 // log end offsets of the broker's own replicas
}

// Inspect implements systems.Inspector.
func (*System) Inspect(ctx context.Context, n systems.Node, of systems.Inspection) (systems.View, error) {
	in := inspector{address: n.TCP, topic: of.Topic, ends: map[int32]int64{}}
	request := kmsg.NewPtrMetadataRequest()
	request.Version, request.Topics = 7, []kmsg.MetadataRequestTopic{{Topic: &of.Topic}}
	answer, err := route(nil).roundTrip(ctx, n.TCP, request)
	if err != nil {
		return in.View, err
	}
	metadata := answer.(*kmsg.MetadataResponse)
	in.Keep("Metadata", metadata)
	self := int32(-1)
	for _, b := range metadata.Brokers {
		if net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port))) == n.TCP {
			self = b.NodeID
		}
	}
	if self < 0 {
		in.Addf("not in its own list of brokers: it is fenced or not registered")
	}
	var errs []error
	var partitions []int32
	for _, t := range metadata.Topics {
		if t.ErrorCode != 0 {
			in.Addf("topic %s: %s", of.Topic, kerr.TypedErrorForCode(t.ErrorCode).Message)
		}
		slices.SortFunc(t.Partitions, func(a, b kmsg.MetadataResponseTopicPartition) int { return int(a.Partition - b.Partition) })
		for _, p := range t.Partitions {
			partitions = append(partitions, p.Partition)
			errs = append(errs, in.partition(ctx, p, self, of.Compare))
		}
	}
	for _, channel := range of.Channels {
		errs = append(errs, in.group(ctx, groupOf(of.Topic, channel), partitions))
	}
	if leader := controller(ctx, n.TCP); leader > 0 {
		in.Addf("active controller: %d", leader)
	} else {
		in.Addf("active controller: unknown")
	}
	return in.View, errors.Join(errs...)
}

// partition describes a partition and, if the broker self has one, its replica.
func (in *inspector) partition(ctx context.Context, p kmsg.MetadataResponseTopicPartition, self int32, compare bool) error {
	line := fmt.Sprintf("partition %d: leader %d in epoch %d, replicas %v, ISR %v", p.Partition, p.Leader, p.LeaderEpoch, p.Replicas, p.ISR)
	defer func() { in.Addf("%s", line) }()
	if !slices.Contains(p.Replicas, self) {
		return nil
	}
	const earliest, latest = -2, -1
	start, err := in.offset(ctx, p.Partition, earliest)
	if err != nil {
		return err
	}
	end, err := in.offset(ctx, p.Partition, latest)
	if err != nil {
		return err
	}
	in.ends[p.Partition] = end
	line += fmt.Sprintf(", own log %d to %d", start, end)
	replica := systems.Replica{Of: fmt.Sprint("partition ", p.Partition), Current: slices.Contains(p.ISR, self), Position: fmt.Sprint("log end offset ", end), Exact: true}
	if compare && len(p.Replicas) > 1 && start == 0 { // each replica deletes old segments by itself
		replica.Content = in.digest(ctx, p.Partition, end)
	}
	in.Replicas = append(in.Replicas, replica)
	return nil
}

// offset returns the start or the end of the broker's own log of a partition.
func (in *inspector) offset(ctx context.Context, partition int32, which int64) (int64, error) {
	request := kmsg.NewPtrListOffsetsRequest()
	request.Version, request.ReplicaID = 1, debuggingReplica
	request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: in.topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Partition: partition, Timestamp: which}}}}
	answer, err := route(nil).roundTrip(ctx, in.address, request)
	if err != nil {
		return 0, err
	}
	err = errors.New("no answer")
	for _, t := range answer.(*kmsg.ListOffsetsResponse).Topics {
		for _, p := range t.Partitions {
			if err = kerr.ErrorForCode(p.ErrorCode); err == nil {
				return p.Offset, nil
			}
		}
	}
	return 0, fmt.Errorf("offsets of partition %d: %w", partition, err)
}

// digest summarises the broker's own copy of a partition up to end. It returns "" if the copy
// is too large, has gaps from compaction, or cannot be read that far.
func (in *inspector) digest(ctx context.Context, partition int32, end int64) string {
	var sum batchDigest
	for sum.next < end {
		request, want := kmsg.NewPtrFetchRequest(), kmsg.NewFetchRequestTopicPartition()
		want.Partition, want.FetchOffset, want.PartitionMaxBytes = partition, sum.next, 4<<20
		request.Version, request.ReplicaID = 11, -1 // since version 11, a consumer may read from a follower
		request.Topics = []kmsg.FetchRequestTopic{{Topic: in.topic, Partitions: []kmsg.FetchRequestTopicPartition{want}}}
		answer, err := route(nil).roundTrip(ctx, in.address, request)
		if err != nil {
			return ""
		}
		before := sum.next
		for _, t := range answer.(*kmsg.FetchResponse).Topics {
			for _, p := range t.Partitions {
				sum.add(p.RecordBatches)
			}
		}
		if sum.next == before || sum.next > end || sum.bytes > maxDigestBytes {
			return ""
		}
	}
	return fmt.Sprintf("%d batches with checksum %08x", sum.batches, sum.crc)
}

// batchDigest is a checksum of consecutive record batches. Followers copy batches unchanged.
type batchDigest struct {
	next, batches, bytes int64
	crc                  uint32
}

// add consumes the whole batches at the start of data that continue the log without a gap.
func (d *batchDigest) add(data []byte) {
	const lengthAt, lengthEnd, crcAt, lastDeltaAt, headerSize = 8, 12, 17, 23, 61
	for len(data) >= headerSize {
		size := lengthEnd + int64(binary.BigEndian.Uint32(data[lengthAt:]))
		if size < headerSize || size > int64(len(data)) || int64(binary.BigEndian.Uint64(data)) != d.next {
			return
		}
		d.crc = crc32.Update(d.crc, crc32.IEEETable, data[crcAt:size])
		d.next += int64(binary.BigEndian.Uint32(data[lastDeltaAt:])) + 1
		d.batches, d.bytes, data = d.batches+1, d.bytes+size, data[size:]
	}
}

// group describes a consumer group, if the broker is its coordinator.
func (in *inspector) group(ctx context.Context, name string, partitions []int32) error {
	describe := kmsg.NewPtrDescribeGroupsRequest()
	describe.Groups = []string{name}
	answer, err := route(nil).roundTrip(ctx, in.address, describe)
	if err != nil {
		return err
	}
	groups := answer.(*kmsg.DescribeGroupsResponse).Groups
	if len(groups) != 1 || groups[0].ErrorCode == kerr.NotCoordinator.Code {
		return nil
	}
	if code := groups[0].ErrorCode; code != 0 {
		in.Addf("group %s: %s", name, kerr.TypedErrorForCode(code).Message)
		return nil
	}
	in.Keep("DescribeGroups "+name, groups[0])
	line := fmt.Sprintf("group %s: %s, members %d", name, groups[0].State, len(groups[0].Members))
	defer func() { in.Addf("%s", line) }()
	fetch := kmsg.NewPtrOffsetFetchRequest()
	fetch.Version, fetch.Group, fetch.Topics = 3, name, []kmsg.OffsetFetchRequestTopic{{Topic: in.topic, Partitions: partitions}}
	if answer, err = route(nil).roundTrip(ctx, in.address, fetch); err != nil {
		return err
	}
	in.Keep("OffsetFetch "+name, answer)
	var committed []string
	for _, t := range answer.(*kmsg.OffsetFetchResponse).Topics {
		for _, p := range t.Partitions {
			text := fmt.Sprintf("%d/%d", p.Partition, p.Offset)
			if end, ok := in.ends[p.Partition]; ok && end != max(0, p.Offset) {
				text += fmt.Sprintf(" (lag %d)", end-max(0, p.Offset))
			}
			committed = append(committed, text)
		}
	}
	line += ", committed " + strings.Join(committed, ", ")
	return nil
}
