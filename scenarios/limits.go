//det:ring0

package scenarios

import (
	"pestle/faults"
	"pestle/internal/form"
)

// The bounds of a plan; the loader's key table and Plan.Validate share them.
// Times are nanoseconds.
const (
	microsecond = form.Microsecond
	millisecond = form.Millisecond
	second      = form.Second
	minute      = form.Minute
	hour        = form.Hour

	maxName = form.MaxName

	maxProducers = 64
	maxConsumers = 64 // per channel
	maxChannels  = 16
	maxRate      = 10_000  // messages per second, per producer
	maxPending   = 1000    // unacknowledged messages per producer
	maxOnly      = 10_000  // ranges in a producer's list of message numbers to send (Only)
	maxCounter   = 1 << 32 // highest message counter; more than the longest run can send
	maxPayload   = 900_000 // bytes; with the workload's header, stays below NSQ's default --max-msg-size of 1 MiB
	maxInFlight  = 2500    // NSQ's default --max-rdy-count
	maxTries     = 100
	maxFlags     = 64
	maxVersion   = 32
	maxPath      = 4096
	maxFlag      = form.MaxFlag

	minTimeout = 10 * millisecond
	maxTimeout = minute

	maxSendTimeout = 15 * minute // a send may outlast a long partition
	minBackoff     = millisecond
	maxBackoff     = 10 * second
	// maxRequeuePermille ensures that enough messages are finished on their first delivery.
	maxRequeuePermille = 500
	maxRequeueDelay    = minute
	maxDefer           = 10 * minute // within NSQ's default --max-req-timeout
	// minMsgTimeout is the shortest message timeout that NSQ accepts.
	minMsgTimeout = second
	maxMsgTimeout = 15 * minute

	maxWarmUpAcks = 1_000_000
	minWarmUp     = second
	maxWarmUp     = 10 * minute
	minChaos      = second
	maxChaos      = 24 * hour
	minQuiet      = second
	minRecovery   = 100 * millisecond
	maxRecovery   = 10 * minute
	minDrain      = second
	maxDrain      = 24 * hour

	// minFileSize is large enough for a few messages. With smaller journal files the broker
	// would create new ones constantly.
	minFileSize = 16 << 10
	maxFileSize = 1 << 30
	maxCache    = 1 << 30
	minLog      = 1 << 10 // bytes; enough for a few log entries
	maxLog      = 1 << 30
	maxLatency  = second // network latency without faults

	maxWork = 10 * second

	maxFaultLines = 200
	maxTimes      = faults.MaxFaults // faults that one entry of a scenario's faults list can produce
	maxAfterCount = 1_000_000_000
)
