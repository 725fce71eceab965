package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/internal/wait"
	"pestle/workload"
)

// This file implements the consumer group protocol of KIP-848, in which the coordinator assigns
// partitions in its responses to heartbeats. It sends the requests itself, because the checker
// needs the epoch and the offset of each assignment.

const (
	// memberSession is the session timeout that Pestle's brokers give the members of such groups
	// and of share groups.
	memberSession = 8 * time.Second

	// memberPatience is how long a member retries a request to its coordinator. It then gives up
	// its partitions, before the coordinator may assign them to another member.
	memberPatience = memberSession - time.Second

	leaveEpoch = -1
)

// member is a consumer's membership of its group, from one join to the first lasting error.
type member struct {
	consumer
	brokers []string
	epoch   atomic.Int32
	fail    context.CancelCauseFunc
	owned   map[int32]func() // for each partition that is being read, the function that ends that
}

// readByHeartbeat implements adapter.Read. After an error the consumer joins again with the same
// member ID, as Kafka's own client does.
func (c consumer) readByHeartbeat(stopping context.Context, to workload.Broker) error {
	ctx, fail := context.WithCancelCause(context.WithoutCancel(stopping))
	defer fail(nil)
	m := &member{consumer: c, brokers: c.addressesFrom(to), fail: fail, owned: map[int32]func(){}}
	s := newSession(c.route)
	defer s.close()
	s.contact = slices.Index(c.Brokers, to)
	err := m.beat(ctx, stopping, s)
	if stopping.Err() == nil {
		fail(err)
		m.keepOnly(nil)
		return context.Cause(ctx)
	}
	<-c.Settled()
	defer time.AfterFunc(requestTimeout, func() { fail(errStopped) }).Stop()
	m.keepOnly(nil)
	m.epoch.Store(leaveEpoch)
	_, _ = m.ask(ctx, s, func() kmsg.Request { return m.heartbeat(nil) }) // otherwise the session times out
	return stopping.Err()
}

// beat sends heartbeats and follows the assignments in their responses.
func (m *member) beat(ctx, stopping context.Context, s *session) error {
	owned := []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	lease := time.AfterFunc(memberPatience, func() { m.fail(errors.New("the group's coordinator does not answer heartbeats")) })
	defer lease.Stop()
	for {
		var sent time.Time
		answer, err := m.ask(ctx, s, func() kmsg.Request { sent = time.Now(); return m.heartbeat(owned) })
		if err != nil {
			return err
		}
		lease.Reset(memberPatience - time.Since(sent))
		got := answer.(*kmsg.ConsumerGroupHeartbeatResponse)
		if m.epoch.Store(got.MemberEpoch); got.Assignment != nil {
			var assigned []int32
			owned = owned[:0]
			for _, t := range got.Assignment.Topics { // the member subscribes to one topic
				owned, assigned = append(owned, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: t.TopicID, Partitions: t.Partitions}), t.Partitions
			}
			m.keepOnly(assigned)
			for _, number := range assigned {
				if m.owned[number] == nil {
					m.owned[number] = m.take(ctx, number)
				}
			}
		}
		if !wait.Sleep(stopping, heartbeatEvery) {
			return errStopped
		}
	}
}

// heartbeat returns a request with all fields, to which the coordinator responds with the whole
// assignment. A lost response therefore does no harm.
func (m *member) heartbeat(owned []kmsg.ConsumerGroupHeartbeatRequestTopic) kmsg.Request {
	request := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	request.Version, request.Group, request.MemberID, request.MemberEpoch = 1, groupOf(m.Topic, m.Channel), m.memberID, m.epoch.Load()
	request.RebalanceTimeoutMillis, request.SubscribedTopicNames, request.Topics = int32(2*memberSession.Milliseconds()), []string{m.Topic}, owned
	return request
}

// ask sends a request to the group's coordinator, and retries for up to memberPatience. It builds
// the request anew each time, because the member's epoch may have changed.
func (m *member) ask(ctx context.Context, s *session, build func() kmsg.Request) (kmsg.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, memberPatience)
	defer cancel()
	for ctx.Err() == nil {
		request := build()
		answer, err := s.askCoordinator(ctx, groupCoordinator, groupOf(m.Topic, m.Channel), request)
		if err == nil {
			return answer, nil
		}
		if isFinal(err) && !errors.Is(err, kerr.StaleMemberEpoch) || !backOff(ctx) {
			return nil, fmt.Errorf("%s: %w", kmsg.NameForKey(request.Key()), err)
		}
	}
	return nil, context.Cause(ctx)
}

// keepOnly stops reading the other partitions, and waits for their last commits.
func (m *member) keepOnly(assigned []int32) {
	maps.DeleteFunc(m.owned, func(number int32, release func()) bool {
		if slices.Contains(assigned, number) {
			return false
		}
		release()
		return true
	})
}

// take starts to read a partition at its committed offset, and returns the function that ends that.
func (m *member) take(ctx context.Context, number int32) (release func()) {
	owning, revoke := context.WithCancel(ctx)
	round := int(m.epoch.Load())
	var running sync.WaitGroup
	running.Go(func() {
		s := newSession(m.route)
		defer s.close()
		offset, err := m.committedOffset(ctx, s, number)
		if err != nil {
			m.fail(err)
			return
		}
		var parts sync.WaitGroup
		m.consume(assignment{number: int(number), offset: offset, round: round, brokers: m.brokers,
			start:  func(run func(context.Context)) { parts.Go(func() { run(owning) }) },
			commit: func(offset int64) error { return m.commit(ctx, s, number, offset) },
		})
		parts.Wait()
	})
	return func() {
		revoke()
		running.Wait()
	}
}

// committedOffset returns the group's offset in a partition, or kafka.FirstOffset if it has none.
func (m *member) committedOffset(ctx context.Context, s *session, number int32) (int64, error) {
	answer, err := m.ask(ctx, s, func() kmsg.Request {
		// With the member's epoch, a deposed coordinator cannot answer with an old offset.
		group := kmsg.OffsetFetchRequestGroup{Group: groupOf(m.Topic, m.Channel), MemberID: &m.memberID, MemberEpoch: m.epoch.Load()}
		group.Topics = []kmsg.OffsetFetchRequestGroupTopic{{Topic: m.Topic, Partitions: []int32{number}}}
		return &kmsg.OffsetFetchRequest{Version: 9, RequireStable: true, Groups: []kmsg.OffsetFetchRequestGroup{group}}
	})
	if err != nil {
		return 0, err
	}
	if offset := answer.(*kmsg.OffsetFetchResponse).Groups[0].Topics[0].Partitions[0].Offset; offset >= 0 {
		return offset, nil
	}
	return kafka.FirstOffset, nil
}

// commit commits an offset. A failure ends the membership.
func (m *member) commit(ctx context.Context, s *session, number int32, offset int64) error {
	_, err := m.ask(ctx, s, func() kmsg.Request {
		request, one := kmsg.NewPtrOffsetCommitRequest(), kmsg.NewOffsetCommitRequestTopicPartition()
		one.Partition, one.Offset = number, offset
		request.Version, request.Group, request.MemberID, request.Generation = 9, groupOf(m.Topic, m.Channel), m.memberID, m.epoch.Load()
		request.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: m.Topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{one}}}
		return request
	})
	if err != nil {
		m.fail(err)
	}
	return err
}
