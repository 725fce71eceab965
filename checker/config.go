package checker

import "pestle/faults"

// Order is the scope in which a target promises to keep publish order.
type Order string

// Values of an Order.
const (
	OrderNone      Order = "none"
	OrderPartition Order = "partition"

	// OrderUndisturbed is like OrderPartition, with one exception. Messages in transit to a
	// consumer that disconnects may arrive out of order, without being marked as
	// redeliveries.
	OrderUndisturbed Order = "undisturbed"
)

// Stream is one channel (or consumer group) of one topic, as the plan
// declares it.
type Stream struct {
	Topic     string
	Channel   string
	Consumers []string // Names of the consumer processes. With several, order is checked only for each key.
	Away      int64    // Longest time, in ns, that a consumer may deliberately accept no messages.
	Late      bool     // The consumers start after the topic has messages; no delivery is expected until then.
	Ephemeral bool     // The channel and its messages are deleted when its last consumer disconnects.
	Since     int64    // Creation time of the channel, which need not get earlier messages; 0 if it existed from the start.

	// Sequential says that one consumer reads each partition in offset order, although the
	// history does not record its assignments.
	Sequential bool
}

// Config holds the parts of the plan that the checker needs. Times are in nanoseconds.
type Config struct {
	Streams   []Stream
	Producers []string // names of the producer processes

	// ProvePromises makes a run inconclusive if a promised cell of its application's table is.
	ProvePromises bool

	Order       Order          // Ordering that the target guarantees for a partition with one consumer.
	AtMostOnce  bool           // Producers never retry, so each message ID has at most one position.
	Compacted   bool           // The log may drop a message once a retry has stored it again.
	Idempotent  bool           // Producers retry with idempotency keys, so each message ID has at most one position.
	MaxTries    int            // Maximum number of sends per message ID; at least 1.
	MinSize     int            // Smallest payload in the plan, in bytes.
	MaxSize     int            // Largest payload in the plan, in bytes; 0 if no range of sizes must be covered.
	MsgTimeout  int64          // Time after which an unanswered delivery may be repeated; 0 if unknown.
	Recovery    int64          // Time allowed for recovery after a fault, and for progress without faults; 0 disables liveness checks.
	Exact       bool           // Time is simulated, so a busy machine cannot cause delays.
	Available   bool           // The target promises to serve clients while a minority of its brokers is down.
	Memory      int64          // Allowed growth of a broker's memory since it was first sampled while idle, in bytes; 0 disables the check.
	Entries     int            // Most topics, channels, clients and peers, in total, that an idle broker may track; 0 disables the check.
	Storage     int64          // Allowed disk usage per broker beyond what unfinished messages explain, in bytes; 0 disables the check.
	FaultKinds  []string       // Kinds of fault in the plan, without duplicates.
	Ready       map[string]int // RDY count of each consumer process, by name; 0 if unknown.
	Required    []string       // Slugs of the properties that must pass; empty means the applicable core ones. Any violation fails the run.
	Claims      []string       // Names of the "sometimes" assertions that the run must satisfy; see ClaimNames.
	WarmUpFloor int64          // Number of acks needed before fault injection starts.
	// Unpromised maps each property that the target does not promise to a human-readable
	// reason. These properties are reported as not applicable.
	Unpromised map[string]string

	// Duplication holds the duplicates that the target allows itself.
	Duplication Duplication

	// RevivesConsumers says that the cluster may offer messages to the dead consumers of a broker
	// that rejoins it, and then deliver them as repeats.
	RevivesConsumers bool

	// ReplicatedCounts says that a message's attempts field may skip numbers, but rises with every delivery
	// while a majority of the brokers keeps running. attempts-truthful then checks only that.
	ReplicatedCounts bool

	// HiddenFaults says that faults may have been injected without being recorded, so a history
	// without faults is no sign of a run without them.
	HiddenFaults bool

	// ForeignFaults says that another tool injects the faults and records none. no-data-loss then
	// passes only if a broker was seen to restart over a backlog; see history.NoteInstance.
	ForeignFaults bool

	// BrokerFaultKinds lists those of FaultKinds that must take effect on a broker. A crash or a power
	// loss among them must also meet a backlog.
	BrokerFaultKinds []string
	// PlansCrash says that the plan has a crash or a power loss of a broker, if only an optional one.
	// If any takes effect, one must meet a backlog.
	PlansCrash bool

	// Hazards says which hazards the verdict lists.
	Hazards HazardScope

	// Stalls lists the known bugs that extend deadlines after a fault of an episode.
	Stalls []faults.Stall

	// Keys is the number of different message keys, or 0. Two messages share a key if their counters are
	// equal modulo Keys.
	Keys int
	// OptionalKeys says that the producers may ignore the keys, so that a key may be in several partitions.
	OptionalKeys bool

	// CommitsFirst says that a consumer may commit a message before it gets it, for at-most-once delivery.
	CommitsFirst bool

	// HiddenRetries says that a client library may repeat a send by itself. A send that is acked
	// as a duplicate may then have stored a copy.
	HiddenRetries bool

	// AtomicBatches says that a channel receives all messages of one request or none.
	AtomicBatches bool
	// BatchesByTime infers publish batches in a history that does not number them. A
	// producer's messages count as one batch if they have the same send time and the same
	// ack time.
	BatchesByTime bool
	// UniquePositions says that a topic never gives one position (the target's ID of a
	// stored message) to two messages. Kafka-style positions ("<partition>/<offset>") are
	// checked for this regardless.
	UniquePositions bool
}
