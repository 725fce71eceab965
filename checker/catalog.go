package checker

import "slices"

// Names (slugs) of the properties, in the order in which a verdict lists them. The first
// seven are the core properties. Each property is checked in the file named after it.
const (
	NoDataCorruption  = "no-data-corruption"
	NoPhantomMessages = "no-phantom-messages"
	MessageOrdering   = "message-ordering"
	NoDataLoss        = "no-data-loss"
	ProducerProgress  = "producer-progress"
	ConsumerProgress  = "consumer-progress"
	DeliveryGuarantee = "delivery-guarantee"

	AckFinality = "ack-finality"
	Drain       = "drain"
	FlowControl = "flow-control"
	NotEarly    = "not-early"

	PositionConsistency = "position-consistency"
	AckPositionOrder    = "ack-position-order"
	PollMonotonic       = "poll-monotonic"
	CommitMonotonic     = "commit-monotonic"
	ExclusiveDelivery   = "exclusive-delivery"
	WrongDestination    = "wrong-destination"

	Punctual         = "punctual"
	AttemptsTruthful = "attempts-truthful"
	Administration   = "administration"
	Refusals         = "refusals"
	BoundedMemory    = "bounded-memory"
	BoundedStorage   = "bounded-storage"
	ComesBack        = "comes-back"
	Invariants       = "invariants"
)

// Core returns the slugs of the seven core properties, which apply to any message queue and
// can be checked in every run.
func Core() []string {
	return []string{
		NoDataCorruption, NoPhantomMessages, MessageOrdering, NoDataLoss,
		ProducerProgress, ConsumerProgress, DeliveryGuarantee,
	}
}

// Entry describes one property of the catalog.
type Entry struct {
	Slug       string
	Class      Class
	Statement  string // The guarantee, in one sentence.
	Needs      string // Evidence that a run needs; without it the result is inconclusive.
	Exemptions string // Faults and situations that exempt the target from the guarantee.
}

// Catalog returns the properties that a Checker checks, in catalog order.
func Catalog() []Entry {
	var entries []Entry
	for _, p := range new(Checker).properties() {
		entries = append(entries, p.Entry)
	}
	return entries
}

// propertyRow connects a catalog entry to the code that checks it.
type propertyRow struct {
	shared   **run            // The property's pointer to the shared run state, which New sets.
	evaluate func() rawResult // Returns the result for the events observed so far.
	Entry
}

// properties returns the table of all properties, in the order in which a verdict lists
// them. The table caches a result, so build a new one for each verdict.
func (c *Checker) properties() []propertyRow {
	var cached *rawResult
	loss := func() rawResult {
		if cached == nil {
			result := c.loss.result()
			cached = &result
		}
		return *cached
	}
	return append([]propertyRow{
		{&c.corruption.run, c.corruption.result, Entry{
			Slug: NoDataCorruption, Class: Safety,
			Statement:  "a message is delivered with exactly the content that was sent",
			Needs:      "the run must deliver a message with a checksum; if payload sizes vary, it must deliver one near the smallest size and one near the largest",
			Exemptions: "none",
		}},
		{&c.phantoms.run, c.phantoms.result, Entry{
			Slug: NoPhantomMessages, Class: Safety,
			Statement:  "every delivered message was sent to that topic by a producer",
			Needs:      "the run must deliver a message",
			Exemptions: "none",
		}},
		{&c.ordering.run, c.ordering.result, Entry{
			Slug: MessageOrdering, Class: Safety,
			Statement:  "within one partition with a single consumer, a message that was acked before another was sent is delivered first",
			Needs:      "the run must check the order of two messages, with a fault that took effect between them",
			Exemptions: "order is not required of deferred and requeued messages, or of a message whose first delivery may have been lost to a fault or a message timeout",
		}},
		{&c.loss.run, loss, Entry{
			Slug: NoDataLoss, Class: Safety,
			Statement:  "on every channel, each acked message is delivered until it is finished, or is still stored; a channel gets all of an atomic batch or none of it",
			Needs:      "the run must fully drain every channel, and have an acked message in flight or stored during each kind of fault in the plan",
			Exemptions: "no fault justifies a lost message; a message may be missing only if an admin operation discarded it, if it expired under the topic's configured retention, or if its ephemeral channel had no consumer at the time",
		}},
		{&c.producing.run, c.producing.result, Entry{
			Slug: ProducerProgress, Class: Liveness,
			Statement:  "once faults have stopped, every producer gets acks within the recovery bound",
			Needs:      "every producer must send a message in a quiet window (fault-free period) after a fault, early enough to check the recovery time limit",
			Exemptions: "acks may stop while any fault is active; however, a target that promises availability must keep acking if only a minority of its brokers is killed, stopped, paused or otherwise down",
		}},
		{&c.consuming.run, c.consuming.result, Entry{
			Slug: ConsumerProgress, Class: Liveness,
			Statement:  "once faults have stopped, every channel delivers acked messages within the recovery bound",
			Needs:      "every channel must have a new message or a backlog to deliver in a quiet window (fault-free period) after a fault",
			Exemptions: "deliveries may stop during the same faults as for producer-progress; paused channels, deferred messages and busy consumers are also exempt",
		}},
		{&c.guarantee.run, c.guarantee.result, Entry{
			Slug: DeliveryGuarantee, Class: Safety,
			Statement:  "every duplicate is explained by a retry, requeue, timeout or fault, and a refused message is never delivered",
			Needs:      "the run must deliver a message; with at-least-once delivery, some message must also be retried, redelivered or in flight during a fault",
			Exemptions: "a redelivery is allowed if a process, network or clock fault hit the consumer, the delivering broker or their link after the previous delivery; a fault on a follower does not count",
		}},
		{&c.finality.run, c.finality.result, Entry{
			Slug: AckFinality, Class: Safety,
			Statement:  "a durably finished message is not delivered again on that channel, even after a crash or failover",
			Needs:      "the history must prove that some finish (FIN) was durable; if a delivering broker exited, the proof must come before that exit or a failover",
			Exemptions: "none; a fault can only delay the proof that a finish is durable",
		}},
		{&c.drain.run, c.drain.result, Entry{
			Slug: Drain, Class: Liveness,
			Statement:  "after the producers stop, the backlog reaches zero before the drain phase ends, and a work queue then stores no message",
			Needs:      "a completed drain phase",
			Exemptions: "no fault justifies a violation; the result is inconclusive if the consumers were busy throughout, or the machine was stalled for half of the phase",
		}},
		{&c.flow.run, c.flow.result, Entry{
			Slug: FlowControl, Class: Safety,
			Statement:  "a consumer never has more messages in flight than its RDY count allows",
			Needs:      "the clients must count their in-flight messages, and some delivery must reach the RDY limit",
			Exemptions: "excess deliveries are allowed if the consumer lowered its RDY count and a fault may have delayed that command, or if the channel was just emptied",
		}},
		{&c.notEarly.run, c.notEarly.result, Entry{
			Slug: NotEarly, Class: Safety,
			Statement:  "a deferred message, or one requeued with a delay, is not delivered before it is due",
			Needs:      "the run must deliver a delayed message that no fault exempts from the check",
			Exemptions: "a deferred message may be early after a clock fault; a requeued message may be early after a message timeout, a failover, or a process, network or clock fault on the consumer, the broker or their link",
		}},
		{&c.positions.run, func() rawResult { return c.positions.result(loss().findings.total > 0) }, Entry{
			Slug: PositionConsistency, Class: Safety,
			Statement:  "a position (an offset or a broker-assigned ID) always holds the same message, for every reader",
			Needs:      "the run must see some partition offset twice, unless the target promises a unique position (such as an ID) for each message",
			Exemptions: "a partition offset may never be reused; other positions, such as broker-assigned IDs, may be reused after their topic was deleted or a fault destroyed stored data",
		}},
		{&c.ackOrder.run, c.ackOrder.result, Entry{
			Slug: AckPositionOrder, Class: Safety,
			Statement:  "within one partition, a message that a producer sends after an ack gets a higher offset than the acked message",
			Needs:      "a producer must send a message after an earlier ack, and get an ack with an offset for it",
			Exemptions: "none",
		}},
		{&c.polling.run, c.polling.result, Entry{
			Slug: PollMonotonic, Class: Safety,
			Statement:  "a consumer reads a partition in offset order and skips no message",
			Needs:      "some consumer must report its starting offset and read a message",
			Exemptions: "no fault justifies a violation; the check restarts with each partition assignment and each restart of the consumer",
		}},
		{&c.committing.run, c.committing.result, Entry{
			Slug: CommitMonotonic, Class: Safety,
			Statement:  "a consumer group's committed offset never moves backwards or past a message that was not consumed",
			Needs:      "some consumer must resume from a committed offset",
			Exemptions: "no fault justifies a violation; with at-most-once delivery, a commit may be one message ahead",
		}},
		{&c.exclusive.run, c.exclusive.result, Entry{
			Slug: ExclusiveDelivery, Class: Safety,
			Statement:  "a partition is assigned to only one consumer of a group at a time",
			Needs:      "the run must reassign a partition to another consumer",
			Exemptions: "two assignments may overlap if a fault hit the previous consumer or its link after that consumer got the partition",
		}},
		{&c.destination.run, c.destination.result, Entry{
			Slug: WrongDestination, Class: Safety,
			Statement:  "a message is consumed only from the partition that it was sent to",
			Needs:      "the run must deliver a message whose ack named its partition",
			Exemptions: "no fault justifies a violation; a message is skipped if one of its sends has an unknown outcome, or its acks name several partitions",
		}},
		{&c.punctual.run, c.punctual.result, Entry{
			Slug: Punctual, Class: Liveness,
			Statement:  "a deferred, requeued or timed-out message is delivered soon after it is due",
			Needs:      "the run must deliver a delayed message while there is no fault and no backlog",
			Exemptions: "a message may be late if there is a backlog, or if any fault hit a broker, the channel's consumers or their links since shortly before its delay started; a large message has a quarter of a second more for each 64 KiB",
		}},
		{&c.attempts.run, c.attempts.result, Entry{
			Slug: AttemptsTruthful, Class: Safety,
			Statement:  "a message's attempts field counts its deliveries, starting at 1",
			Needs:      "the run must redeliver a message during a period without faults",
			Exemptions: "the count may be wrong after a failover, or if a fault hit a broker, the channel's consumers or their links since the previous delivery; disk I/O faults do not count",
		}},
		{&c.admin.run, c.admin.result, Entry{
			Slug: Administration, Class: Safety,
			Statement:  "a paused channel delivers nothing, and the messages of an emptied or deleted channel do not come back",
			Needs:      "the run must pause, empty or delete a topic or channel",
			Exemptions: "a delivery that was already sent may arrive late because of a network fault or a stalled process",
		}},
		{&c.refusals.run, c.refusals.result, Entry{
			Slug: Refusals, Class: Safety,
			Statement:  "the target does not refuse or ignore a send, or close a connection, unless there is a fault",
			Needs:      "the history must have at least one event",
			Exemptions: "errors are allowed for the length of the recovery bound after an admin operation or a fault on any broker or the client; after damage to stored data, they are allowed for the rest of the run",
		}},
		{&c.memory.run, c.memory.result, Entry{
			Slug: BoundedMemory, Class: Safety,
			Statement:  "an idle broker's memory usage does not grow with the number of finished messages",
			Needs:      "the run must sample one broker's memory twice while no message is queued or in flight",
			Exemptions: "no fault justifies a violation; a single high sample is tolerated unless it is the last one",
		}},
		{&c.storage.run, c.storage.result, Entry{
			Slug: BoundedStorage, Class: Safety,
			Statement:  "a broker's disk usage does not grow with the number of finished messages",
			Needs:      "the run must sample a broker's disk usage",
			Exemptions: "no fault justifies a violation; a sample is skipped if a channel was just emptied or deleted",
		}},
		{&c.recoveries.run, c.recoveries.result, Entry{
			Slug: ComesBack, Class: Liveness,
			Statement:  "a broker does not crash or exit on its own, and is ready within the recovery bound after a restart",
			Needs:      "a fault must stop a broker, and that broker must become ready again",
			Exemptions: "a crash is never allowed; a broker may exit gracefully after a disk fault or damage to stored data, and may recover late if another fault hits it during the restart",
		}},
		{&c.invariants.run, c.invariants.result, Entry{
			Slug: Invariants, Class: Safety,
			Statement:  "the target's internal invariants hold, such as one leader per term and committed entries on a majority of the disks",
			Needs:      "the run must be simulated, or use real processes with background clients (neighbours)",
			Exemptions: "no fault justifies a violation, unless the invariant itself makes an exception",
		}},
	}, slices.Concat(c.side.properties(), c.directories.properties(), c.calls.properties())...)
}
