package kafka

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/segmentio/kafka-go"

	"pestle/systems/adapter"
	"pestle/workload"
)

// Timing and size limits for consumers. After a consumer is killed, its partitions stay
// unassigned until its session times out.
const (
	sessionTimeout         = 3 * time.Second
	externalSessionTimeout = 6 * time.Second // the minimum that brokers allow by default
	heartbeatEvery         = 300 * time.Millisecond
	rebalanceTimeout       = 3 * time.Second
	joinPause              = 200 * time.Millisecond
	requestTimeout         = 2 * time.Second // timeout for any single request

	fetchWait  = 250 * time.Millisecond // how long a broker may hold a fetch while it waits for messages
	fetchBytes = 1 << 20

	// commitPause is the delay between offset commits. A commit costs the cluster as much
	// as a message.
	commitPause = 50 * time.Millisecond
)

// groupOf returns the consumer group name for a channel. It includes the topic, because
// group names are global to a cluster.
func groupOf(topic, channel string) string { return topic + "." + channel }

// consumer is a member of the channel's group.
type consumer struct {
	*adapter.Consumer
	report     func(workload.Event)
	own        *offsetTracker // offsets tracked by the client; nil means use the group's committed offsets
	atMostOnce bool           // at-most-once mode: commit each offset before delivering the message
	route      route
	reading    reading
	session    time.Duration // session timeout in a classic group
	memberID   string        // ID in a group with the consumer protocol
}

// read implements adapter.Read. It joins a classic group and consumes the assigned
// partitions until an error occurs or ctx is done.
func (c consumer) read(ctx context.Context, to workload.Broker) error {
	brokers := c.addressesFrom(to)
	dialer := c.route.dialer()
	dialer.ClientID = c.Name
	group, err := kafka.NewConsumerGroup(kafka.ConsumerGroupConfig{
		ID: groupOf(c.Topic, c.Channel), Topics: []string{c.Topic}, Brokers: brokers, StartOffset: kafka.FirstOffset,
		Dialer:         dialer,
		SessionTimeout: c.session, HeartbeatInterval: heartbeatEvery, RebalanceTimeout: rebalanceTimeout,
		JoinGroupBackoff: joinPause, Timeout: requestTimeout,
	})
	if err != nil {
		return err
	}
	defer group.Close() // leave the group, so that other members need not wait for a session timeout
	for {
		generation, err := group.Next(ctx)
		switch {
		case ctx.Err() != nil:
			<-c.Settled() // wait for responses to outstanding deliveries
			return ctx.Err()
		case errors.Is(err, kafka.RebalanceInProgress):
			continue
		case err != nil:
			return err
		}
		for _, a := range generation.Assignments[c.Topic] {
			c.consume(assignment{number: a.ID, offset: a.Offset, round: int(generation.ID), brokers: brokers, start: generation.Start,
				commit: func(offset int64) error {
					return generation.CommitOffsets(map[string]map[int]int64{c.Topic: {a.ID: offset}})
				},
			})
		}
	}
}

// assignment is a partition that a group has given to a consumer, with either group protocol.
type assignment struct {
	number  int
	offset  int64 // the group's committed offset, or kafka.FirstOffset
	round   int   // the group's generation, or the member's epoch
	brokers []string
	start   func(func(context.Context)) // runs a function in the background until the assignment ends
	commit  func(offset int64) error
}

// consume starts to deliver an assigned partition's messages, and to commit their offsets.
func (c consumer) consume(a assignment) {
	if next, known := c.own.nextOffset(a.number); known {
		a.offset = next
	}
	p := &partition{consumer: c, assignment: a, Finished: adapter.FinishedTo(a.offset), committed: a.offset}
	if !c.atMostOnce {
		a.start(func(ctx context.Context) { p.Commit(ctx, commitPause, p.commitAt) })
	}
	a.start(p.follow)
}

// addressesFrom returns the brokers' addresses, rotated to start with the given broker.
// Rotation keeps the consumer from always waiting on the same paused broker.
func (c consumer) addressesFrom(first workload.Broker) []string {
	i := slices.Index(c.Brokers, first)
	return addresses(slices.Concat(c.Brokers[i:], c.Brokers[:i]))
}

// partition is a partition that is assigned to the consumer for one group generation.
type partition struct {
	consumer
	assignment
	assignmentReported bool // the starting offset was reported to the workload
	*adapter.Finished
	committed int64
}

// follow delivers the partition's messages until the generation ends, reconnecting when the
// leader changes.
func (p *partition) follow(ctx context.Context) {
	at := p.Position()
	for ctx.Err() == nil {
		conn, err := p.route.dialLeader(ctx, p.brokers, p.Topic, p.number)
		if err == nil {
			leader := p.route.nameOf(conn.Broker())
			p.Up(leader)
			at, err = p.readFrom(ctx, conn, at)
			conn.Close()
			if ctx.Err() != nil {
				err = errRebalanced
			}
			p.Down(leader, err.Error())
		}
		if errors.Is(err, errStopped) {
			<-ctx.Done() // keep the generation alive, so that outstanding deliveries are committed
		}
		select {
		case <-time.After(joinPause):
		case <-ctx.Done():
		}
	}
}

var (
	errStopped    = errors.New("stopped") // the consumer is stopping
	errRebalanced = errors.New("the consumer group is rebalancing")
)

// dialLeader connects to a partition's leader. It tries each broker in turn to find the
// leader.
func (r route) dialLeader(ctx context.Context, brokers []string, topic string, partition int) (conn *kafka.Conn, err error) {
	for _, address := range brokers {
		within, cancel := context.WithTimeout(ctx, r.timeout())
		conn, err = r.dialer().DialLeader(within, "tcp", address, topic, partition)
		cancel()
		if err == nil {
			return conn, nil
		}
	}
	return nil, err
}

// readFrom delivers the partition's messages, starting at the given offset, until an error
// occurs. It returns the offset at which to resume.
func (p *partition) readFrom(ctx context.Context, conn *kafka.Conn, at int64) (next int64, err error) {
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if at < 0 { // kafka.FirstOffset: nothing was committed
		if err := conn.SetReadDeadline(time.Now().Add(requestTimeout)); err != nil {
			return at, err
		}
		if next, err = conn.ReadFirstOffset(); err != nil {
			return at, err
		}
		at = next
	}
	if !p.assignmentReported {
		p.assignmentReported = true
		p.report(workload.Event{Kind: workload.EvAssigned, Position: position(p.number, at), Try: p.round})
	}
	from := p.reading.open(p.route, conn, p.Topic, p.number)
	defer from.close()
	for {
		messages, next, err := from.fetch(ctx, at)
		if errors.Is(err, kafka.OffsetOutOfRange) && p.route.isDeposed(ctx, from.server, p.Topic, p.number) {
			p.brokers = slices.Concat(p.brokers[1:], p.brokers[:1]) // ask another broker for the leader
		} else if errors.Is(err, kafka.OffsetOutOfRange) {
			p.assignmentReported = false
			return kafka.FirstOffset, err // the log no longer has this offset; reread it from the start
		}
		if err != nil {
			return at, err
		}
		for _, m := range messages {
			if p.Room() == 0 {
				return at, errStopped
			}
			if ctx.Err() != nil {
				return at, errRebalanced
			}
			if err := p.deliver(m, p.route.nameAt(from.server)); err != nil {
				return at, err
			}
			at = m.Offset + 1
		}
		if next > at { // skip transaction markers and aborted messages
			at = next
			p.Pass(at)
		}
	}
}

// fetchAll is fetcher.fetch for a consumer that reads every message from the leader.
func fetchAll(conn *kafka.Conn, at int64) (list []kafka.Message, next int64, err error) {
	if _, err := conn.Seek(at, kafka.SeekAbsolute|kafka.SeekDontCheck); err != nil {
		return nil, at, err
	}
	if err := conn.SetReadDeadline(time.Now().Add(fetchWait + requestTimeout)); err != nil {
		return nil, at, err
	}
	batch := conn.ReadBatchWith(kafka.ReadBatchConfig{MinBytes: 1, MaxBytes: fetchBytes, MaxWait: fetchWait})
	for {
		m, err := batch.ReadMessage()
		if err != nil {
			if err := batch.Close(); err != nil && !errors.Is(err, kafka.RequestTimedOut) {
				return nil, at, err
			}
			if errors.Is(err, io.EOF) || errors.Is(err, kafka.RequestTimedOut) {
				return list, at, nil
			}
			return nil, at, err
		}
		list, at = append(list, m), m.Offset+1
	}
}

// deliver passes a message to the workload. In at-most-once mode it commits the offset
// first.
func (p *partition) deliver(m kafka.Message, server string) error {
	if p.atMostOnce {
		if err := p.commitAt(m.Offset + 1); err != nil {
			return err
		}
	}
	p.Begin(m.Offset)
	p.own.read(p.number, m.Offset)
	body, damage := bodyOf(m)
	p.Deliver(workload.Delivery{
		Target: server, Position: position(p.number, m.Offset), Attempts: 1, Body: body, Damage: damage,
	}, func(context.Context, workload.Effect) error {
		p.End(m.Offset)
		return nil
	})
	return nil
}

// bodyOf rebuilds the workload's message encoding from a Kafka record. damage describes the
// corruption if the key is not a message ID or the checksum does not match.
func bodyOf(m kafka.Message) (body []byte, damage string) {
	id, err := workload.ParseID(string(m.Key))
	if err == nil {
		body, _ = workload.Message{ID: id, Topic: m.Topic, Payload: m.Value}.Encode()
	} else if whole, _, _ := workload.Decode(m.Topic, "", m.Value); whole.ID != (workload.ID{}) {
		body = m.Value
	} else {
		return m.Value, "the record's key is invalid: " + err.Error()
	}
	if sum := sumOf(m.Value); !slices.ContainsFunc(m.Headers, func(h kafka.Header) bool { return h.Key == checksum && string(h.Value) == sum }) {
		damage = "the record's value has the checksum " + sum + ", which does not match its checksum header"
	}
	return body, damage
}

// commitAt commits offset for the group, unless it is already committed. It fails if the
// consumer has lost its group membership.
func (p *partition) commitAt(offset int64) error {
	if offset == p.committed {
		return nil
	}
	if err := p.commit(offset); err != nil {
		return err
	}
	p.committed = offset
	p.report(workload.Event{Kind: workload.EvCommitted, Position: position(p.number, offset)})
	return nil
}
