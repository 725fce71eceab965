package kafka

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"pestle/internal/wait"
)

// retryBackoff is the delay before repeating a request that found its broker busy or moving.
const retryBackoff = 50 * time.Millisecond

// Kinds of coordinator.
const groupCoordinator, transactionCoordinator = 0, 1

// session sends protocol requests, one at a time, over one connection per broker. It remembers
// the leaders and its coordinator until a request to them fails. It is not safe for concurrent
// use.
type session struct {
	route       route
	conns       map[string]net.Conn // by address
	contact     int                 // index in route of the broker that is asked for versions, coordinators and leaders
	leaders     map[int]string      // addresses, by partition of the session's one topic
	coordinator string              // address of the session's one coordinator; "" if unknown
}

func newSession(by route) *session {
	return &session{route: by, conns: map[string]net.Conn{}, leaders: map[int]string{}}
}

func (s *session) close() {
	for _, conn := range s.conns {
		conn.Close()
	}
	clear(s.conns)
}

// send sends a request to the broker at an address, and returns its response.
func (s *session) send(ctx context.Context, address string, request kmsg.Request) (answer kmsg.Response, err error) {
	conn := s.conns[address]
	if delete(s.conns, address); conn == nil {
		if conn, err = s.route.dial(ctx, "tcp", address); err != nil {
			return nil, err
		}
	}
	if answer, err = exchange(ctx, conn, requestTimeout, request); err != nil || ctx.Err() != nil {
		conn.Close()
	} else {
		s.conns[address] = conn
	}
	return answer, err
}

// askAny sends a request that any broker can answer. It starts with the broker that answered
// last, and tries each broker once.
func (s *session) askAny(ctx context.Context, request kmsg.Request) (answer kmsg.Response, err error) {
	for range s.route.brokers {
		if answer, err = s.send(ctx, s.route.brokers[s.contact].Address, request); err == nil {
			return answer, nil
		}
		if s.changeContact(); ctx.Err() != nil {
			break
		}
	}
	return nil, err
}

// changeContact forgets what the current contact has said, and makes askAny start with the next
// broker. The current one is down, or may be cut off from the controller and be out of date.
func (s *session) changeContact() {
	s.contact, s.coordinator = (s.contact+1)%len(s.route.brokers), ""
	clear(s.leaders)
}

// backOff waits before a retry. It reports false if ctx has ended.
func backOff(ctx context.Context) bool { return wait.Sleep(ctx, retryBackoff) }

// askCoordinator sends a request to the coordinator of a group or transactional ID, and retries
// while the coordinator is busy or moving. The error includes the response's error code.
func (s *session) askCoordinator(ctx context.Context, kind int8, key string, request kmsg.Request) (answer kmsg.Response, err error) {
	for {
		if err = s.findCoordinator(ctx, kind, key); err == nil {
			if answer, err = s.send(ctx, s.coordinator, request); err == nil {
				err = kerr.ErrorForCode(codeOf(answer))
			}
		}
		switch {
		case err == nil:
			return answer, nil
		case errors.Is(err, kerr.ConcurrentTransactions), errors.Is(err, kerr.CoordinatorLoadInProgress):
		case errors.Is(err, kerr.CoordinatorNotAvailable), errors.Is(err, kerr.NotCoordinator), unsent(err):
			s.changeContact()
		default:
			s.changeContact()
			return nil, err
		}
		if !backOff(ctx) {
			return nil, err
		}
	}
}

func (s *session) findCoordinator(ctx context.Context, kind int8, key string) error {
	if s.coordinator != "" {
		return nil
	}
	request := kmsg.NewPtrFindCoordinatorRequest()
	request.Version, request.CoordinatorKey, request.CoordinatorType = findCoordinatorVersion, key, kind
	answer, err := s.askAny(ctx, request)
	if err != nil {
		return err
	}
	at := answer.(*kmsg.FindCoordinatorResponse)
	if at.ErrorCode == 0 {
		s.coordinator = net.JoinHostPort(at.Host, strconv.Itoa(int(at.Port)))
	}
	return kerr.ErrorForCode(at.ErrorCode)
}

// codeOf returns the error code of a coordinator's response about at most one partition.
func codeOf(answer kmsg.Response) int16 {
	switch a := answer.(type) {
	case *kmsg.InitProducerIDResponse:
		return a.ErrorCode
	case *kmsg.EndTxnResponse:
		return a.ErrorCode
	case *kmsg.ConsumerGroupHeartbeatResponse:
		return a.ErrorCode
	case *kmsg.AddPartitionsToTxnResponse:
		if len(a.Topics) > 0 && len(a.Topics[0].Partitions) > 0 {
			return a.Topics[0].Partitions[0].ErrorCode
		}
	case *kmsg.OffsetCommitResponse:
		if len(a.Topics) > 0 && len(a.Topics[0].Partitions) > 0 {
			return a.Topics[0].Partitions[0].ErrorCode
		}
	case *kmsg.OffsetFetchResponse:
		for _, g := range a.Groups[:min(1, len(a.Groups))] {
			if g.ErrorCode != 0 {
				return g.ErrorCode
			}
			if len(g.Topics) > 0 && len(g.Topics[0].Partitions) > 0 {
				return g.Topics[0].Partitions[0].ErrorCode
			}
		}
	}
	return kerr.UnknownServerError.Code
}

// leaderOf returns the address of a partition's leader.
func (s *session) leaderOf(ctx context.Context, topic string, partition int) (string, error) {
	if s.leaders[partition] == "" {
		answer, err := s.askAny(ctx, topicMetadata(topic))
		if err != nil {
			return "", err
		}
		if s.leaders[partition], _ = leaderIn(answer, topic, partition); s.leaders[partition] == "" {
			return "", fmt.Errorf("partition %d of %s has no leader", partition, topic)
		}
	}
	return s.leaders[partition], nil
}

// isDeposed reports whether some broker knows of a later leader of a partition than the broker
// at the given address.
func (r route) isDeposed(ctx context.Context, address, topic string, partition int) bool {
	leader, newest := address, int32(-1)
	for _, b := range r.brokers {
		if answer, err := r.roundTrip(ctx, b.Address, topicMetadata(topic)); err == nil {
			if other, epoch := leaderIn(answer, topic, partition); epoch > newest {
				leader, newest = other, epoch
			}
		}
	}
	return leader != address
}

func topicMetadata(topic string) kmsg.Request {
	request := kmsg.NewPtrMetadataRequest()
	request.Version, request.Topics = 7, []kmsg.MetadataRequestTopic{{Topic: &topic}}
	return request
}

// leaderIn returns the address and epoch of a partition's leader from a response to
// topicMetadata. The address is "" if there is no leader.
func leaderIn(answer kmsg.Response, topic string, partition int) (address string, epoch int32) {
	m := metadata{answer.(*kmsg.MetadataResponse)}
	t, _ := m.topic(topic)
	for _, p := range t.Partitions {
		if int(p.Partition) == partition {
			return m.addressOf(p.Leader), p.LeaderEpoch
		}
	}
	return "", -1
}
