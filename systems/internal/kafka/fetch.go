package kafka

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/workload"
)

// followerLease is how long a consumer reads from a follower before it asks the leader again.
const followerLease = 3 * time.Second

// reading says how a consumer fetches. kafka-go can do neither of these things.
type reading struct {
	committed bool // skip aborted messages, and stop at the first open transaction
	follower  bool // let the leader redirect the consumer to a follower (KIP-392)
}

// fetcher reads one partition, for as long as one broker leads it.
type fetcher struct {
	reading
	*session
	leader    *kafka.Conn
	topic     string
	partition int

	server      string    // address of the broker that gets the fetches
	serverUntil time.Time // when to return to the leader
}

func (r reading) open(by route, leader *kafka.Conn, topic string, partition int) *fetcher {
	return &fetcher{reading: r, session: newSession(by), leader: leader, topic: topic, partition: partition}
}

// fetch returns the messages from the given offset on, and the offset that follows them. The list
// is empty if no message arrives within fetchWait.
func (f *fetcher) fetch(ctx context.Context, at int64) (list []kafka.Message, next int64, err error) {
	leader := addressOf(f.leader.Broker())
	if time.Now().After(f.serverUntil) {
		f.server = leader
	}
	if f.reading == (reading{}) {
		return fetchAll(f.leader, at)
	}
	request := fetchRequest(f.topic, f.partition, at, f.committed)
	if f.follower {
		request.Rack = f.otherRack(leader)
	}
	got, err := f.fetchFrom(ctx, f.server, request)
	switch {
	case err != nil && f.server != leader: // not wrapped: only the leader can say that an offset is out of range
		return nil, at, fmt.Errorf("read from the follower %s: %s", f.route.nameAt(f.server), err.Error())
	case err != nil:
		return nil, at, err
	case got.redirect >= 0 && len(got.messages) == 0:
		answer, err := f.send(ctx, leader, topicMetadata(f.topic))
		if err != nil {
			return nil, at, err
		}
		if address := (metadata{answer.(*kmsg.MetadataResponse)}).addressOf(got.redirect); address != "" {
			f.server, f.serverUntil = address, time.Now().Add(followerLease)
		}
	}
	return got.messages, got.next, nil
}

// otherRack returns the rack of some broker other than the leader. A broker's rack is its name.
func (f *fetcher) otherRack(leader string) string {
	others := slices.DeleteFunc(slices.Clone(f.route.brokers), func(b workload.Broker) bool { return b.Name == f.route.nameAt(leader) })
	if len(others) == 0 {
		return ""
	}
	return others[rand.IntN(len(others))].Name
}

func fetchRequest(topic string, partition int, at int64, committed bool) *kmsg.FetchRequest {
	one := kmsg.NewFetchRequestTopicPartition()
	one.Partition, one.FetchOffset, one.PartitionMaxBytes = int32(partition), at, fetchBytes
	request := kmsg.NewPtrFetchRequest()
	request.Version, request.MaxWaitMillis, request.MinBytes, request.MaxBytes = 11, int32(fetchWait.Milliseconds()), 1, fetchBytes
	request.Topics = []kmsg.FetchRequestTopic{{Topic: topic, Partitions: []kmsg.FetchRequestTopicPartition{one}}}
	if committed {
		request.IsolationLevel = readCommitted
	}
	return request
}

// fetched is the decoded response to a fetchRequest.
type fetched struct {
	messages []kafka.Message
	next     int64 // the offset at which to continue
	redirect int32 // ID of the broker to read from instead, or -1
}

// fetchFrom sends a fetchRequest to the broker at an address.
func (s *session) fetchFrom(ctx context.Context, address string, request *kmsg.FetchRequest) (fetched, error) {
	asked := request.Topics[0].Partitions[0]
	result := fetched{next: asked.FetchOffset, redirect: -1}
	answer, err := s.send(ctx, address, request)
	if err != nil {
		return result, err
	}
	topics := answer.(*kmsg.FetchResponse).Topics
	if len(topics) == 0 || len(topics[0].Partitions) == 0 {
		return result, nil
	}
	p := &topics[0].Partitions[0]
	if p.ErrorCode != 0 {
		return result, kafka.Error(p.ErrorCode)
	}
	options := kgo.ProcessFetchPartitionOpts{Offset: asked.FetchOffset, Topic: request.Topics[0].Topic, Partition: asked.Partition}
	if request.IsolationLevel == readCommitted {
		options.IsolationLevel = kgo.ReadCommitted()
	}
	got, next := kgo.ProcessFetchPartition(options, p, decompressor, nil)
	result.next, result.redirect = next, p.PreferredReadReplica
	for _, r := range got.Records {
		result.messages = append(result.messages, messageOf(r))
	}
	return result, got.Err
}

// decompressor is shared, because it pools its buffers.
var decompressor = kgo.DefaultDecompressor()

func messageOf(r *kgo.Record) kafka.Message {
	m := kafka.Message{Topic: r.Topic, Partition: int(r.Partition), Offset: r.Offset, Key: r.Key, Value: r.Value}
	for _, h := range r.Headers {
		m.Headers = append(m.Headers, kafka.Header{Key: h.Key, Value: h.Value})
	}
	return m
}
