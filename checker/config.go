package checker

// Order is the scope in which a target promises to keep publish order.
type Order string

// Values of an Order.
const (
	OrderNone      Order = "none"
	OrderPartition Order = "partition"

	// OrderUndisturbed is OrderPartition but for what may have been on its way to a consumer
	// that went: it comes back behind others, and the target does not say that it had sent it.
	OrderUndisturbed Order = "undisturbed"
)

// Stream is one channel (or consumer group) of one topic, as the plan
// declares it.
type Stream struct {
	Topic     string
	Channel   string
	Consumers []string // names of the processes that share it; with more than one no order is promised
	Away      int64    // for how long the slowest of them may take nothing, by its own will
	Late      bool     // they start when the topic has messages already: until then nothing has to be delivered
	Ephemeral bool     // it goes with all that it holds when no consumer is connected to it
	Since     int64    // when it was made, for all that is known: what was attempted before is not for it; 0: before everything
}

// Config is what the checker has to know of the plan. Times are nanoseconds.
type Config struct {
	Streams   []Stream
	Producers []string // names of the producer processes

	Order       Order          // the target's promise for one partition read by one consumer
	AtMostOnce  bool           // producers never retry: one position per id at most
	MaxTries    int            // sends of one id at most, ≥ 1
	MinSize     int            // smallest payload the plan asks for, in bytes
	MaxSize     int            // largest payload; 0: the plan has no size menu and none needs to be met
	MsgTimeout  int64          // lease of a delivery: after it a second delivery is explained; 0: not known
	Recovery    int64          // bound for whatever has to happen while nothing is wrong, and for how long the target may take after a fault; 0: not known, liveness is not judged
	Exact       bool           // time is simulated: nothing is late since the machine was busy
	Available   bool           // the target promises to serve its clients while a minority of its brokers does nothing
	Memory      int64          // bytes by which a broker may hold more at a quiet point than at its first one; 0: not known, memory is not judged
	Entries     int            // things that a broker may look up at a quiet point: topics, channels, clients, other brokers; 0: not known, they are not judged
	Storage     int64          // bytes by which the files of a broker may be larger than what is needed of them explains; 0: not known, they are not judged
	FaultKinds  []string       // kinds of fault in the plan, each once
	Ready       map[string]int // RDY of each consumer process, by its name; 0: not known
	Required    []string       // slugs that count; empty: the core seven as far as they apply; a violation always counts
	Claims      []string       // reachability claims that must be reached; names of claims.go
	WarmUpFloor int64          // acks needed before the chaos phase
	// Unpromised names properties the target does not promise, with the reason
	// shown to people; they are judged not-applicable.
	Unpromised map[string]string

	// AtomicBatches says that a channel receives all messages of one request or none.
	AtomicBatches bool
	// BatchesByTime is for a history that does not number its batches: messages that one
	// producer attempted at the same instant, and that were acked at the same instant,
	// count as one request.
	BatchesByTime bool
	// UniquePositions says that a topic never gives one position to two messages. Positions
	// in a log ("<partition>/<offset>") are always checked.
	UniquePositions bool
}
