package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/segmentio/kafka-go"

	"pestle/checker"
	"pestle/history"
	"pestle/systems"
	"pestle/systems/internal/secure"
	"pestle/systems/target"
	"pestle/workload"
)

// readMetadata returns one node's view of the brokers and of the partitions of the given
// topics, or of all topics if none is given.
func readMetadata(ctx context.Context, by route, n systems.Node, topic ...string) (brokers []kafka.Broker, partitions []kafka.Partition, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	conn, err := by.dialer().DialContext(ctx, "tcp", n.TCP)
	if err != nil {
		return nil, nil, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if brokers, err = conn.Brokers(); err == nil {
		partitions, err = conn.ReadPartitions(topic...)
	}
	return brokers, partitions, err
}

// Ready implements systems.System. A node is ready when it is in the cluster's broker list
// and is an in-sync replica of every partition assigned to it.
func (s *System) Ready(ctx context.Context, n systems.Node) (ready bool, apart string) {
	brokers, partitions, err := readMetadata(ctx, s.direct(), n)
	if err != nil || !has(brokers, n) {
		return false, ""
	}
	return !slices.ContainsFunc(partitions, func(p kafka.Partition) bool {
		return has(p.Replicas, n) && !has(p.Isr, n)
	}), ""
}

func has(brokers []kafka.Broker, n systems.Node) bool {
	return slices.ContainsFunc(brokers, func(b kafka.Broker) bool { return addressOf(b) == n.Advertised() })
}

// Version implements systems.System.
func (s *System) Version(ctx context.Context, n systems.Node) string {
	if len(s.Running) > 0 { // external brokers do not report their version
		brokers, _, err := readMetadata(ctx, s.direct(), n)
		if err == nil && !has(brokers, n) {
			var there []string
			for _, b := range brokers {
				there = append(there, addressOf(b))
			}
			err = fmt.Errorf("no broker advertises this address; advertised.listeners has %s", strings.Join(there, ", "))
		}
		if err != nil {
			return "unknown: " + err.Error()
		}
		return cmp.Or(s.Target.Version, "(version not reported)")
	}
	home, err := s.home()
	if err != nil {
		return "unknown: " + err.Error()
	}
	return filepath.Base(home)
}

// createTimeout limits one attempt to create a topic.
const createTimeout = 5 * time.Second

// Create implements systems.System. It succeeds for a topic once every partition has a
// leader and all replicas are in sync. It does nothing for a channel, because Kafka creates
// a group when its first member joins.
func (s *System) Create(ctx context.Context, n systems.Node, topic, channel string) error {
	if channel != "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, createTimeout)
	defer cancel()
	if err := s.checkGroupProtocol(ctx, n); err != nil {
		return err
	}
	// Create the topic before reading its metadata, or the broker may auto-create it with
	// only one replica.
	if err := s.createTopic(ctx, n, topic); errors.Is(err, kafka.TopicAuthorizationFailed) || errors.Is(err, kafka.ClusterAuthorizationFailed) || errors.Is(err, kafka.PolicyViolation) {
		return secure.CreationDenied(topic, err)
	} else if errors.Is(err, kafka.InvalidConfiguration) || errors.Is(err, kafka.InvalidReplicationFactor) && s.wantedNumber(replicaCount) > s.Size() {
		return fmt.Errorf("%w: create topic %s with %s: %w", systems.ErrRefused, topic, s.Wanted(), err)
	} else if err != nil {
		return fmt.Errorf("create topic %s: %w", topic, err)
	}
	_, partitions, err := readMetadata(ctx, s.direct(), n, topic)
	if err != nil {
		return err
	}
	for _, p := range partitions {
		if p.Leader.Host == "" || len(p.Isr) < len(p.Replicas) {
			return fmt.Errorf("partition %d of %s has %d of %d replicas in sync", p.ID, topic, len(p.Isr), len(p.Replicas))
		}
	}
	return nil
}

// createTopic creates a topic unless it already exists.
func (s *System) createTopic(ctx context.Context, n systems.Node, topic string) (err error) {
	var defaults target.Properties
	if s.Twin != nil {
		if defaults, err = s.readDefaults(ctx, n); err != nil && !isWithheld(err) {
			return err
		}
	}
	conn, err := s.direct().dialer().DialContext(ctx, "tcp", n.TCP)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	return conn.CreateTopics(kafka.TopicConfig{
		Topic: topic, NumPartitions: s.partitions(), ReplicationFactor: s.wantedNumber(replicaCount),
		ConfigEntries: s.topicConfig(defaults),
	})
}

// Survey implements systems.System. A group's backlog is the number of offsets after its
// committed offsets.
func (s *System) Survey(ctx context.Context, nodes []systems.Node, topic string) history.Survey {
	type view struct{ by, leader, controller string } // broker addresses; "" if unknown
	answers := make(chan view, len(nodes))
	for _, n := range nodes {
		go func() {
			brokers, partitions, err := readMetadata(ctx, s.direct(), n, topic)
			// Query the controller last: the broker forwards that request, so it may use up
			// the whole timeout.
			a, leads := view{by: n.Advertised()}, controller(ctx, s.direct(), n.TCP)
			if err == nil && len(partitions) > 0 {
				first := slices.MinFunc(partitions, func(a, b kafka.Partition) int { return a.ID - b.ID })
				a.leader = addressOf(first.Leader)
			}
			for _, b := range brokers {
				if b.ID == leads {
					a.controller = addressOf(b)
				}
			}
			answers <- a
		}()
	}
	var survey history.Survey
	survey.Left, survey.Channels = s.surveyGroups(ctx, nodes, topic)
	leads, controls := map[string]int{}, map[string]int{}
	self := map[string]bool{}
	for range nodes {
		a := <-answers
		leads[a.leader]++
		controls[a.controller]++
		self[a.leader] = self[a.leader] || a.leader == a.by
	}
	for _, n := range nodes {
		// A partitioned or paused node may report a stale leader, so a majority must agree
		// on the leader. Take the majority among the nodes that named a leader, because the
		// leader may be the only node that responds.
		if self[n.Advertised()] && leads[n.Advertised()] > (len(nodes)-leads[""])/2 {
			survey.Leader = n.Name
		}
		if controls[n.Advertised()] > s.Size()/2 {
			survey.Metadata = n.Name
		}
	}
	return survey
}

// surveyGroups returns the number of unfinished messages of each consumer group, and the node that
// coordinates it. Both are nil if any query fails.
func (s *System) surveyGroups(ctx context.Context, nodes []systems.Node, topic string) (left map[string]int64, coordinators map[string]string) {
	s.mu.Lock()
	if s.client == nil {
		var list []string
		for _, n := range nodes {
			list = append(list, n.TCP)
		}
		s.client = newClient(list, s.direct())
	}
	s.mu.Unlock()
	partitions, err := s.countPartitions(ctx, nodes, topic)
	if err != nil {
		return nil, nil
	}
	var ends []kafka.OffsetRequest
	var numbers []int
	for i := range partitions {
		ends, numbers = append(ends, kafka.LastOffsetOf(i)), append(numbers, i)
		if s.retention() != (checker.Retention{}) {
			ends = append(ends, kafka.FirstOffsetOf(i)) // expired messages are no backlog
		}
	}
	log, err := s.client.ListOffsets(ctx, &kafka.ListOffsetsRequest{Topics: map[string][]kafka.OffsetRequest{topic: ends}})
	if err != nil {
		return nil, nil
	}
	groups, err := s.client.ListGroups(ctx, &kafka.ListGroupsRequest{})
	if err != nil || groups.Error != nil {
		return nil, nil
	}
	m, _, err := s.describeAny(ctx, nodes)
	if err != nil {
		return nil, nil
	}
	left, coordinators = map[string]int64{}, map[string]string{}
	for _, g := range groups.Groups {
		channel, ours := s.channelOf(topic, g.GroupID)
		if !ours {
			continue
		}
		coordinator := m.addressOf(int32(g.Coordinator))
		for _, n := range nodes {
			if n.Advertised() == coordinator {
				coordinators[channel] = n.Name
			}
		}
		if g.ProtocolType == shareProtocol {
			left[channel], err = shareLag(ctx, s.direct(), coordinator, g.GroupID, topic, log.Topics[topic])
			if err != nil {
				return nil, nil
			}
			continue
		}
		committed, err := s.client.OffsetFetch(ctx, &kafka.OffsetFetchRequest{GroupID: g.GroupID, Topics: map[string][]int{topic: numbers}})
		if err != nil || committed.Error != nil {
			return nil, nil
		}
		left[channel] = 0
		for _, end := range log.Topics[topic] {
			i := slices.IndexFunc(committed.Topics[topic], func(p kafka.OffsetFetchPartition) bool { return p.Partition == end.Partition })
			if end.Error != nil || i < 0 || committed.Topics[topic][i].Error != nil {
				return nil, nil
			}
			left[channel] += max(0, end.LastOffset-max(0, end.FirstOffset, committed.Topics[topic][i].CommittedOffset))
		}
	}
	return left, coordinators
}

// countPartitions returns the number of partitions that a topic has now, by the first node that knows it.
// An operator may have added some. The count never falls, so an outdated view cannot hide one that was seen.
func (s *System) countPartitions(ctx context.Context, nodes []systems.Node, topic string) (int, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	counts := make(chan int, len(nodes))
	for _, n := range nodes {
		go func() {
			_, partitions, _ := readMetadata(ctx, s.direct(), n, topic) // a node that fails counts none
			counts <- len(partitions)
		}()
	}
	for range nodes {
		if count := <-counts; count > 0 {
			return s.notePartitions(topic, count), nil
		}
	}
	return 0, errors.New("no broker lists its partitions")
}

// notePartitions records that a topic has at least so many partitions, and returns the most that it has had.
func (s *System) notePartitions(topic string, count int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.widths[topic] = max(s.widths[topic], count)
	return s.widths[topic]
}

// Kept implements systems.Keeper.
func (s *System) Kept(ctx context.Context, nodes []systems.Node, topic string, each func(id, position string)) error {
	var brokers []string
	for _, n := range nodes {
		brokers = append(brokers, n.TCP)
	}
	partitions, err := s.countPartitions(ctx, nodes, topic)
	if err != nil {
		return fmt.Errorf("read back %s: %w", topic, err)
	}
	for i := range partitions {
		conn, err := s.direct().dialLeader(ctx, brokers, topic, i)
		if err != nil {
			return fmt.Errorf("read back partition %d of %s: %w", i, topic, err)
		}
		from := reading{committed: s.transactional()}.open(s.direct(), conn, topic, i)
		err = readAll(ctx, conn, func(at int64) ([]kafka.Message, int64, error) { return from.fetch(ctx, at) },
			func(m kafka.Message) {
				if !contradictsChecksum(m) {
					each(idOf(m), position(i, m.Offset))
				}
			})
		from.close()
		conn.Close()
		if err != nil {
			return fmt.Errorf("read back partition %d of %s: %w", i, topic, err)
		}
	}
	return nil
}

// contradictsChecksum reports whether a record has Pestle's checksum header, and another value.
func contradictsChecksum(m kafka.Message) bool {
	return slices.ContainsFunc(m.Headers, func(h kafka.Header) bool { return h.Key == checksum && string(h.Value) != sumOf(m.Value) })
}

// idOf returns the ID of a stored message. Pestle's own client makes it the key. A client
// program stores the whole message as the value, with any key.
func idOf(m kafka.Message) string {
	if whole, _, _ := workload.Decode(m.Topic, "", m.Value); whole.ID != (workload.ID{}) {
		return whole.ID.String()
	}
	return string(m.Key)
}

// readAll reads a partition from its first message to its last.
func readAll(ctx context.Context, conn *kafka.Conn, fetch func(at int64) ([]kafka.Message, int64, error), each func(kafka.Message)) error {
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	at, end, err := conn.ReadOffsets()
	for err == nil && at < end {
		messages, next, failed := fetch(at)
		for _, m := range messages {
			each(m)
		}
		if err = failed; err == nil && next == at {
			err = fmt.Errorf("cannot read from offset %d to the end at %d, because a transaction is still open", at, end)
		}
		at = next
	}
	return err
}
