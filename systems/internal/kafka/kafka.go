// Package kafka runs Apache Kafka as a system under test. It starts the official Java
// release in KRaft mode, by default with every node as both broker and controller, and uses
// a client built on kafka-go, and on franz-go for what kafka-go lacks.
//
// A channel is the consumer group <topic>.<channel>, and a position is
// "<partition>/<offset>". A message is an ordinary Kafka record: the key is the message ID,
// the value is the payload, and the "checksum" header holds the hex SHA-256 of the value.
// A message with a key of its own, such as the input of an application, has its ID in the value.
//
//	system := kafka.New(target.Target{Kind: "kafka", Nodes: 3}.Complete())
//	err := system.Prepare(ctx, site) // configuration files and formatted directories
//	command, err := system.Command(node, site)
package kafka

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"

	"pestle/checker"
	"pestle/systems"
	"pestle/systems/adapter"
	"pestle/systems/target"
	"pestle/workload"
)

// System implements systems.System for Kafka. Create one with New.
type System struct {
	systems.Alone
	target.Target

	cluster systems.Cluster // nil outside a run

	mu         sync.Mutex
	client     *kafka.Client
	widths     map[string]int // the most partitions that each topic was seen to have
	registered []int32        // IDs of the removed brokers that the controller still knows

	turn        atomic.Int32 // counts the calls of describeAny
	requested   sync.Map     // the goal of each administrative action and change; see remembered
	deleted     sync.Map     // the set of the IDs of deleted side topics
	externalIDs sync.Map     // the broker ID of each external broker, by address
}

var (
	_ systems.System = (*System)(nil)
	_ systems.Keeper = (*System)(nil)
)

// New returns the Kafka system for t, which must have its defaults filled in by
// Target.Complete.
func New(t target.Target) *System { return &System{Target: t, widths: map[string]int{}} }

// Promises implements systems.System. Apart from retention, transactions and share groups, the
// guarantees do not depend on the settings, so that the checker catches settings that lose
// messages.
func (s *System) Promises() systems.Promises {
	promises := systems.Promises{Order: checker.OrderPartition, Retention: s.retention(), AtomicBatches: s.transactional(), Not: map[string]string{
		checker.AckFinality:      "an offset commit can be lost when the consumer that sent it fails, so Kafka may redeliver a message that was already processed",
		checker.AttemptsTruthful: "Kafka does not count deliveries",
		checker.FlowControl:      "Kafka consumers fetch messages, so the broker enforces no in-flight limit",
		checker.Refusals:         "Kafka rejects writes when too few replicas are in sync, which a slow machine can cause without any fault",
	}}
	promises.CommitsFirst = true
	if s.Settings["group_protocol"] == shareProtocol {
		promises.Order = checker.OrderNone
		promises.Not[checker.AttemptsTruthful] = "a share group's delivery count is approximate"
		for _, slug := range []string{checker.PollMonotonic, checker.CommitMonotonic, checker.ExclusiveDelivery} {
			promises.Not[slug] = "the members of a share group own no partitions and commit no offsets"
		}
	}
	return promises
}

// Connect implements systems.System.
func (s *System) Connect(_ string, config workload.ClientConfig, report func(workload.Event)) (workload.Client, error) {
	if config.Channel != "" {
		return adapter.Implementing(adapter.NewConsumer(config, report, s.reader(config, report)), target.Credit), nil
	}
	codec := codecs[s.Settings["compression"]]
	compressor, err := kgo.DefaultCompressor(codec.franzGo)
	if err != nil {
		return nil, err
	}
	acks := map[string]kafka.RequiredAcks{"all": kafka.RequireAll, "synced": kafka.RequireAll, "leader": kafka.RequireOne, "none": kafka.RequireNone}[s.Settings["acks"]]
	p := producer{client: newClient(addresses(config.Brokers), s.through(config.Brokers)), acks: acks, partitions: s.partitions(), compression: codec.kafkaGo, compressor: compressor}
	publish := p.publish
	switch {
	case s.transactional():
		publish = (&transactor{producer: p, session: newSession(s.through(config.Brokers)), name: config.Name, report: report, late: s.Settings["transactions"]}).publish
	case config.Idempotent:
		publish = (&idempotent{producer: p, session: newSession(s.through(config.Brokers))}).publish
	}
	return adapter.Implementing(adapter.NewProducer(report, publish), target.Batch), nil
}

// reader returns the function with which a consumer takes part in its group.
func (s *System) reader(config workload.ClientConfig, report func(workload.Event)) adapter.Read {
	c := consumer{
		report: report, route: s.through(config.Brokers), session: sessionTimeout, memberID: newID(),
		reading: reading{committed: config.Committed || s.transactional(), follower: s.Settings["read_from"] == "follower"},
	}
	if s.ConfiguredByOwner() {
		c.session = externalSessionTimeout
	}
	if s.Settings["positions"] == "reader" {
		c.own = newOffsetTracker(config.Consumed)
	} else {
		c.atMostOnce = config.Once || s.Settings["positions"] == "early"
	}
	read := consumer.read
	switch protocol := s.Settings["group_protocol"]; {
	case config.Committed: // the harness must see an application's output in order
	case protocol == consumerProtocol:
		read = consumer.readByHeartbeat
	case protocol == shareProtocol:
		read = consumer.readShared
	}
	return func(ctx context.Context, client *adapter.Consumer, to workload.Broker) error {
		c.Consumer = client
		return read(c, ctx, to)
	}
}

// transactional reports whether producers use transactions.
func (s *System) transactional() bool {
	t := s.Settings["transactions"]
	return t != "" && t != "no"
}

// partitions returns the configured number of partitions, to which Pestle's producers write.
func (s *System) partitions() int { return s.wantedNumber(partitionCount) }
