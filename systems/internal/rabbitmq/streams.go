package rabbitmq

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"

	"github.com/Azure/go-amqp"

	"pestle/checker"
	"pestle/history"
	"pestle/systems"
	"pestle/systems/internal/rabbitmq/stream"
	"pestle/systems/internal/secure"
	"pestle/systems/internal/stored"
	"pestle/systems/target"
)

// Streams is RabbitMQ with streams instead of queues. A topic is a stream, and a channel is
// a single-active-consumer group that stores its offset in the stream. A position is
// "0/<offset>", as in a log with one partition.
type Streams struct {
	*System

	mu     sync.Mutex
	groups map[string]bool // groups passed to Create; RabbitMQ cannot list them
}

var (
	_ systems.System         = (*Streams)(nil)
	_ systems.Installer      = (*Streams)(nil)
	_ systems.Keeper         = (*Streams)(nil)
	_ systems.VersionChecker = (*Streams)(nil)
)

// NewStreams returns the RabbitMQ streams system for t.
func NewStreams(t target.Target) *Streams { return &Streams{System: New(t), groups: map[string]bool{}} }

// Promises implements systems.System.
func (*Streams) Promises() systems.Promises {
	return systems.Promises{Order: checker.OrderPartition, Not: map[string]string{
		checker.AckFinality:      "RabbitMQ does not confirm that a stored offset was replicated",
		checker.CommitMonotonic:  "RabbitMQ does not confirm that a stored offset was replicated",
		checker.AttemptsTruthful: "RabbitMQ streams do not count deliveries",
		checker.FlowControl:      "a stream is delivered in whole chunks, which can exceed the consumer's in-flight limit",
	}}
}

// Newest implements systems.Installer. It returns the newest release that Pestle was tested
// with, because Debian's release has no consumer groups on streams.
func (*Streams) Newest(context.Context) (string, error) { return newestOnConda, nil }

// CheckVersion implements systems.VersionChecker.
func (*Streams) CheckVersion(version string) error {
	if systems.Before(version, "3.11") {
		return fmt.Errorf("RabbitMQ %s is too old: consumer groups on streams need 3.11 or later", version)
	}
	return nil
}

// Prepare implements systems.System.
func (s *Streams) Prepare(_ context.Context, at systems.Site) error {
	return s.prepare(at, "rabbitmq_management,rabbitmq_stream", func(n systems.Node) string {
		host, port, _ := net.SplitHostPort(n.TCP) // cannot fail: the address came from JoinHostPort
		return fmt.Sprintf("listeners.tcp = none\nstream.listeners.tcp.1 = %s\nstream.advertised_host = %s\nstream.advertised_port = %s\n", n.TCP, host, port)
	})
}

// Ready implements systems.System.
func (s *Streams) Ready(ctx context.Context, n systems.Node) (ready bool, apart string) {
	if !s.allRunning(ctx, n) {
		return false, ""
	}
	c, err := dialStream(ctx, "harness", secure.Node(n))
	if err != nil {
		return false, ""
	}
	return c.Close() == nil, ""
}

// Create implements systems.System. For a channel it only records the name, because
// RabbitMQ creates a group when its first member joins.
func (s *Streams) Create(ctx context.Context, n systems.Node, topic, channel string) error {
	if channel != "" {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.groups[channel] = true
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	if err := s.CheckVersion(s.Version(ctx, n)); err != nil {
		return fmt.Errorf("%w: %w", systems.ErrRefused, err)
	}
	c, err := dialStream(ctx, "harness", secure.Node(n))
	if err != nil {
		return err
	}
	defer c.Close()
	if err := c.Create(ctx, topic, s.Replicas()); err != nil {
		if code, _ := errors.AsType[stream.Code](err); code.Denied() {
			return secure.CreationDenied(topic, err)
		}
		return fmt.Errorf("create stream %s: %w", topic, err)
	}
	copies, err := c.Copies(ctx, topic)
	if err == nil && (len(copies) < s.Replicas() || copies[0] == "") {
		err = fmt.Errorf("stream %s has %d of %d replicas", topic, len(copies), s.Replicas())
	}
	if err != nil {
		return err
	}
	return s.flushDeclarations(ctx, n)
}

// Survey implements systems.System.
func (s *Streams) Survey(ctx context.Context, nodes []systems.Node, topic string) (found history.Survey) {
	leader, ok := leaderOf(ctx, nodes, topic)
	if !ok {
		return found
	}
	found.Leader, found.Metadata = leader.Name, leader.Name
	s.mu.Lock()
	groups := slices.Collect(maps.Keys(s.groups))
	s.mu.Unlock()
	if left, err := groupLag(ctx, leader, topic, groups); err == nil {
		found.Left = left
	}
	return found
}

// leaderOf returns the node that a majority of the nodes name as the stream's leader.
func leaderOf(ctx context.Context, nodes []systems.Node, topic string) (leader systems.Node, ok bool) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	replies := make(chan leaderVote, len(nodes))
	for _, n := range nodes {
		go func() { replies <- askForLeader(ctx, n, topic) }()
	}
	var votes []leaderVote
	for len(votes) < len(nodes) && !ok {
		votes = append(votes, <-replies)
		leader, ok = countVotes(nodes, votes)
	}
	return leader, ok
}

// leaderVote is a node's view of a stream. Its addresses are advertised ones, or "" if they are unknown.
type leaderVote struct {
	node         systems.Node
	self, leader string
}

func askForLeader(ctx context.Context, n systems.Node, topic string) leaderVote {
	c, err := dialStream(ctx, "harness", secure.Node(n))
	if err != nil {
		return leaderVote{node: n}
	}
	defer c.Close()
	copies, _ := c.Copies(ctx, topic)
	return leaderVote{n, c.Advertised, append(copies, "")[0]}
}

// countVotes returns the node that has the votes of a majority. A node may advertise another address than
// the one at which Pestle reaches it, as in a new container with another host name.
func countVotes(nodes []systems.Node, votes []leaderVote) (leader systems.Node, ok bool) {
	count, advertisers := map[string]int{}, map[string][]systems.Node{}
	elected := ""
	for _, v := range votes {
		advertisers[v.self] = append(advertisers[v.self], v.node)
		count[v.leader]++
		if count[v.leader] > len(nodes)/2 {
			elected = v.leader
		}
	}
	reached := slices.IndexFunc(nodes, func(n systems.Node) bool { return n.TCP == elected })
	switch {
	case elected == "":
	case reached >= 0:
		return nodes[reached], true
	case len(advertisers[elected]) == 1:
		return advertisers[elected][0], true
	}
	return leader, false
}

// groupLag returns the number of messages that each group has not finished.
func groupLag(ctx context.Context, leader systems.Node, topic string, groups []string) (map[string]int64, error) {
	if len(groups) == 0 {
		return map[string]int64{}, nil
	}
	c, err := dialStream(ctx, "harness", secure.Node(leader))
	if err != nil {
		return nil, err
	}
	defer c.Close()
	stored, left := map[string]uint64{}, map[string]int64{}
	for _, g := range groups {
		left[g] = 0
		if stored[g], err = storedOf(ctx, c, topic, g); err != nil {
			return nil, err
		}
	}
	// RabbitMQ appends each offset commit to the stream, where it takes up an offset. So
	// count the messages instead of subtracting offsets.
	err = read(ctx, c, topic, slices.Min(slices.Collect(maps.Values(stored))), func(m stream.Message) {
		for g, offset := range stored {
			if m.Offset >= offset {
				left[g]++
			}
		}
	})
	return left, err
}

// storedOf returns the first offset that a consumer group has not finished, or 0 if the
// group has never committed an offset.
func storedOf(ctx context.Context, c *stream.Conn, topic, group string) (uint64, error) {
	offset, err := c.Stored(ctx, topic, group)
	if errors.Is(err, stream.NoOffset) {
		return 0, nil
	}
	return offset, err
}

// read reads a stream from an offset to its end.
func read(ctx context.Context, c *stream.Conn, topic string, from uint64, each func(stream.Message)) error {
	newest, err := c.Subscribe(ctx, topic, stream.Last)
	if err != nil {
		return err
	}
	chunk, err := newest.Next(ctx)
	if err != nil {
		return err
	}
	end := chunk[len(chunk)-1].Offset
	if from > end {
		return nil
	}
	all, err := c.Subscribe(ctx, topic, stream.At(from))
	for at := from; err == nil && at <= end; {
		chunk, err = all.Next(ctx)
		for _, m := range chunk {
			if m.Offset >= from && m.Offset <= end {
				each(m)
			}
			at = m.Offset + 1
		}
	}
	return err
}

// Kept implements systems.Keeper.
func (*Streams) Kept(ctx context.Context, nodes []systems.Node, topic string, each func(id, position string)) error {
	leader, ok := leaderOf(ctx, nodes, topic)
	if !ok {
		return fmt.Errorf("read back %s: the stream has no leader", topic)
	}
	c, err := dialStream(ctx, "harness", secure.Node(leader))
	if err != nil {
		return err
	}
	defer c.Close()
	return read(ctx, c, topic, 0, func(m stream.Message) {
		body, _ := bodyOf(m)
		each(stored.ID(topic, body), position(m.Offset))
	})
}

func position(offset uint64) string { return "0/" + strconv.FormatUint(offset, 10) }

// bodyOf unwraps a message from the AMQP 1.0 envelope that stream clients use. damage
// describes any corruption.
func bodyOf(m stream.Message) (body []byte, damage string) {
	var one amqp.Message
	if err := one.UnmarshalBinary(m.Data); err != nil {
		return m.Data, err.Error()
	}
	return one.GetData(), m.Damage
}
