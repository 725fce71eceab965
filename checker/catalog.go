package checker

// Slugs of the properties in catalog order, starting with the seven core properties. Each
// property is checked in the file named after it.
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
	Slug      string
	Class     Class
	Statement string // The guarantee, in one sentence.
	Needs     string // Coverage that a run needs; without it the result is inconclusive.
}

// Catalog returns the properties that a Checker checks, in catalog order.
func Catalog() []Entry {
	return []Entry{
		{NoDataCorruption, Safety,
			"a message is delivered exactly as it was published",
			"a checked message; with a size menu also one near each of its ends"},
		{NoPhantomMessages, Safety,
			"nothing is consumed that was never attempted",
			"a consumed message"},
		{MessageOrdering, Safety,
			"a message acked before another was sent is first delivered before it, within one partition read by one consumer",
			"an ordered pair that a fault separated"},
		{NoDataLoss, Safety,
			"an acked message is consumed, and again after each requeue, or still stored, on every channel; a channel gets all of an atomic batch or none of it",
			"a proven drain of every channel; an acked message in flight or stored during each fault kind of the plan"},
		{ProducerProgress, Liveness,
			"with faults stopped, every producer gets acks within the recovery bound",
			"for every producer, a quiet window after a fault in which it started a send early enough"},
		{ConsumerProgress, Liveness,
			"with faults stopped, acked messages are delivered on every channel within the recovery bound",
			"for every channel, a quiet window after a fault with a message of its own or a backlog"},
		{DeliveryGuarantee, Safety,
			"one id holds no more positions than it had tries, a position is consumed again only for a recorded cause, and a refused message never appears",
			"a consumed message; at least once: one that was sent twice, delivered again or in flight during a fault"},
		{AckFinality, Safety,
			"a message whose finish had to be durable is not delivered again on that channel, whoever ends or takes over",
			"a finish that was proven durable; where a broker that delivers ended, one that was proven before that or before another took over"},
		{Drain, Liveness,
			"with the producers stopped, the backlog reaches zero within the drain's bound",
			"a drain that came to its end"},
		{FlowControl, Safety,
			"no more messages are in flight to a consumer than its RDY allows",
			"clients that count what is in flight to them; a delivery that filled a window"},
		{NotEarly, Safety,
			"a deferred message, or one given back with a delay, is not delivered before it is due",
			"a delivery of a message that was to be held back, while no clock was set wrong"},
		{PositionConsistency, Safety,
			"a position holds one message, for every reader and for ever",
			"in a log, a position that was seen twice; else a target that promises unique positions"},
		{AckPositionOrder, Safety,
			"what a producer sends after an ack comes behind it in the same partition of a log",
			"an ack that tells its position, of a message sent after another ack"},
		{PollMonotonic, Safety,
			"who reads a partition of a log never goes back, and passes no message over",
			"a consumer that tells where it begins to read"},
		{CommitMonotonic, Safety,
			"what a channel has finished in a log stays finished, and is never more than it has consumed",
			"a consumer that went on from a committed position"},
		{ExclusiveDelivery, Safety,
			"a partition of a log has one consumer of a channel at a time",
			"a partition that was given to another consumer"},
		{WrongDestination, Safety,
			"a message is only seen in the partition that it was sent to",
			"a consumed message whose ack told its position"},
		{Punctual, Liveness,
			"a message that was held back is delivered soon after it is due",
			"a message held back that came while nothing was wrong"},
		{AttemptsTruthful, Safety,
			"the attempts number of a delivery counts the deliveries, from 1",
			"a message that came again while nothing was wrong"},
		{Administration, Safety,
			"a paused channel delivers nothing, and what was thrown away does not come back",
			"a channel or topic that an operator paused, emptied or deleted"},
		{Refusals, Safety,
			"the target refuses no send, and ends no consumer's connection, while nothing is wrong with it",
			"a history"},
		{BoundedMemory, Safety,
			"what a broker holds when nothing is left to do does not grow with what has been finished",
			"two quiet points at which a broker told its memory"},
		{BoundedStorage, Safety,
			"the files of a broker do not grow with what has been finished",
			"a look at the files of a broker"},
		{ComesBack, Liveness,
			"a broker neither crashes nor stays away, but for a disk that failed it",
			"a broker that a fault ended and that was seen ready again"},
		{Invariants, Safety,
			"nothing is seen inside the target that its design rules out: two leaders of a term, committed entries that change or that no majority has on disk",
			"a world that looks into the target, and a cluster to look at; or neighbours"},
	}
}
