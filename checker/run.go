package checker

import (
	"slices"
	"strings"
)

// run is the state shared by all properties: the plan, the current time, and the known
// producers, channels, messages and faults. The Checker updates it and the properties read
// it.
//
// Keep it in a named field. Embedding it compiles a wrapper for each of its methods into each
// type, which more than doubles the package's compile time.
type run struct {
	cfg            *Config
	origin         int64 // time of the first event
	now            int64 // time of the last event
	boot           int64 // Duration of the target's first startup; 0 in simulated time.
	neighbourSetup int64 // Time spent setting up the background clients. It does not count as broker startup time.
	failedBoot     int64 // Time before the restart of a cluster that did not form. It does not count either.

	forgottenKeys map[string]bool // IDs of the messages whose second copy was excused.

	lostLines uint64 // Number of lines missing from the history.

	producers      []*producer
	producerByName map[string]*producer
	topics         []*topic
	topicByName    map[string]*topic
	logs           int       // Number of known Kafka-style partitions over all topics.
	streams        []*stream // in the order of Config.Streams
	consumers      []*consumer
	consumerByName map[string]*consumer

	brokers brokerNumbers
	voters  int // Size of the cluster according to the latest membership note; 0 if there was none.
	excuses
	suspected       []suspicions     // Anomalies whose excuse may still be recorded.
	isCutShort      bool             // The harness records no more faults or exits, so an anomaly's excuse would be missing.
	resentAt        map[uint32]int64 // When each message of a compacted log was first sent again, by the hash of its ID.
	wasReady        []bool           // Whether each broker has ever been ready, by broker number.
	changes         []*excuse        // The excuse of each broker that is joining or leaving, by broker number.
	damage          []brokerDamage   // By broker number.
	leadership      leadership
	faults          faultLog
	heartbeats      heartbeats
	unknownConsumer consumer // Stands in for the consumer of an old message, of which the checker keeps only a summary.
	sent            sent     // Cache of the last parsed message ID.
	batched         bool     // At least one request had several messages.

	keeping keptMessages
	waiting waitingList
	quiet   quietWindow
}

// topic is one topic and the channels that read it.
type topic struct {
	name      string
	index     int
	streams   []*stream
	sent      int64 // Start time of the latest send to the topic.
	logs      []*log
	deletedAt int64 // Time of the latest deletion, plus 1; 0 if never deleted.

	pausedAt int64  // Start time of the current pause, plus 1; 0 if not paused.
	read     bool   // At the end of the run, the topic's stored messages were read completely.
	unread   string // Why reading the topic's stored messages failed; empty if it succeeded or was not attempted.

	readAt int64   // Time when the topic had been read completely; 0 if it was not.
	expiry *expiry // State of the topic's retention; nil if it discards nothing.

	deliveryLimit int // Most deliveries of a message on one channel; 0 if there is no limit.
}

// stream is one channel of one topic.
type stream struct {
	scope      // Excuses that affect the channel as a whole.
	topic      *topic
	channel    string
	index      int32 // Index in run.streams.
	slot       int   // Index in topic.streams and message.arrivals.
	consumers  []*consumer
	away       int64 // Longest time that a consumer may deliberately accept no messages.
	partitions []string

	createdAt int64 // Messages first sent before this time need not reach the channel.
	exists    bool  // The channel is known to exist.
	gone      bool  // The channel was deleted.
	paused    bool
	absent    bool // None of the channel's consumers has started yet, or the harness has stopped them all.

	ephemeral      bool
	maybeAbandoned bool     // The channel is ephemeral and may have lost its last consumer.
	left           int64    // Time when an ephemeral channel's last consumer left, plus 1; 0 if it may have one.
	absentDuring   [2]int64 // Interval in which the ephemeral channel did not exist.

	firstReader int64 // Time when the first consumer connected, plus 1; 0 if unknown.
	lastReader  int64 // Time when a consumer last connected, plus 1; 0 if none has.
	pausedAt    int64 // Start time of the channel's own pause, plus 1; 0 if not paused.
	emptiedAt   int64 // Time when all the channel's messages were last discarded, plus 1; 0 if never.
	emptiedFrom int64 // Earliest time at which that can have happened.

	unread timeline // When the channel surely had no connection.

	pauses   []*excuse  // The excuses of the consumers' connections while the channel is paused.
	settling []settling // Consumers' FINs that do not count as durable yet (see settleTime), oldest first.

	lastDeliveredAt int64 // Time of the latest delivery.
	newest          int64 // Latest time at which any delivered message was first sent.
	ending          drainEvidence
	skips           skips

	answered   int64 // Time when a consumer last became able to take a message, for example by a finish or requeue.
	worksUntil int64 // The consumer may be too busy for more messages until this time: one message timeout after its latest TOUCH.
}

func (s *stream) String() string { return s.topic.name + "/" + s.channel }

// consumer is one consumer process.
type consumer struct {
	scope                    // Excuses of the process.
	links       brokerScopes // Excuses of the consumer's link to each broker.
	present     bool         // The process has started or consumed.
	announced   bool         // The history records the starts of the process.
	name        string
	index       int       // Index in run.consumers.
	streams     []*stream // Channels that the consumer reads; usually one.
	abandonment *fault    // The latest fault that has made it leave a connection without telling the broker.
	killed      bool      // The process was killed and has not consumed since.
	startedAt   int64     // Time of the latest start of the process; 0 if unknown.
	heldUntil   int64     // Time until which the harness has kept the consumer from answering; never while it still does.
	hungUp      int64     // Time when the consumer last closed a connection deliberately.
	ready       int64     // Highest RDY count that the consumer uses; 0 if unknown.
	credit      credit    // Latest change of the RDY count.

	connections []*connection // Newest connection to each broker, by broker number.
	connected   int           // Number of open connections.
}

func newRun(cfg *Config) *run {
	r := &run{
		cfg:            cfg,
		brokers:        make(brokerNumbers),
		producerByName: make(map[string]*producer),
		topicByName:    make(map[string]*topic),
		consumerByName: make(map[string]*consumer),
		faults:         newFaultLog(cfg.FaultKinds),
	}
	r.stalls.start()
	for i, name := range cfg.Producers {
		p := &producer{name: name, index: i, open: make(map[uint64]*message), compacted: make(map[uint64]*block)}
		r.producers = append(r.producers, p)
		r.producerByName[name] = p
	}
	for i, declared := range cfg.Streams {
		t := r.topicNamed(declared.Topic)
		s := &stream{topic: t, channel: declared.Channel, index: int32(i), slot: len(t.streams), createdAt: declared.Since, away: declared.Away, absent: declared.Late, ephemeral: declared.Ephemeral}
		s.within = &r.onWorkload
		t.streams = append(t.streams, s)
		r.streams = append(r.streams, s)
		for _, name := range declared.Consumers {
			c := r.consumerByName[name]
			if c == nil {
				c = &consumer{name: name, index: len(r.consumers), ready: int64(cfg.Ready[name])}
				r.consumers = append(r.consumers, c)
				r.consumerByName[name] = c
			}
			c.streams = append(c.streams, s)
			s.consumers = append(s.consumers, c)
		}
	}
	return r
}

// topicNamed returns the named topic, creating it on first use, because a producer may send
// to a topic that no channel reads.
func (r *run) topicNamed(name string) *topic {
	t := r.topicByName[name]
	if t == nil {
		t = &topic{name: name, index: len(r.topics)}
		r.topics = append(r.topics, t)
		r.topicByName[name] = t
	}
	return t
}

// streamNamed returns a declared channel, or nil.
func (r *run) streamNamed(topic, channel string) *stream {
	for _, s := range r.streams {
		if s.channel == channel && s.topic.name == topic {
			return s
		}
	}
	return nil
}

// partition returns the index in s.partitions for a message's position (its broker-assigned
// ID or offset). If no order is promised, the whole topic counts as one partition.
func (r *run) partition(s *stream, pos string) int {
	name := ""
	if r.cfg.Order != OrderNone {
		name = partitionOf(pos)
	}
	if i := slices.Index(s.partitions, name); i >= 0 {
		return i
	}
	s.partitions = append(s.partitions, strings.Clone(name))
	return len(s.partitions) - 1
}

// partitionOf extracts the partition from a message's broker-assigned ID or offset. It
// understands "<partition>/<offset>" and Pestle's IDs, whose first 5 of 16 hex digits are
// the partition. For any other form it returns "".
func partitionOf(pos string) string {
	if partition, _, isLog := strings.Cut(pos, "/"); isLog {
		return partition
	}
	if len(pos) == 16 && strings.Trim(pos, "0123456789abcdef") == "" {
		return pos[:5]
	}
	return ""
}
