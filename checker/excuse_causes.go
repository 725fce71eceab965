package checker

import "math/bits"

// excuseCause is a set of causes of excuses, with one bit for each cause. The empty set
// means that nothing is excused. If several causes apply, a verdict names the first one.
type excuseCause uint64

const (
	killed excuseCause = 1 << iota
	stopped
	processStalled
	networkDown
	tcpBackoff
	connectionReset
	diskError
	slowDisk
	dataDamaged
	clockJump
	clockDrift
	disruptiveCall
	channelPaused
	channelEmptied
	connectionLost
	machineStall
	notReading
	resting

	damagedBroker
	election
	procedure
	adminOperation
	discarded
	reassignment
	invalidPublish
	lateCreate
	lateDelete
	latePublish
	knownStall
	cpuStarved
	slowStart
	slowCluster
	rejoining
	lateRequest
	flooded

	// The remaining causes follow from the state of one message, channel or window, so no
	// scope records them.
	messageTimeout
	staleDelivery
	backlog
	busyConsumers
	retentionLimit
	windowEnded
	copyCompacted
	keyForgotten
	forwardedAgain
	notPromised
	malformedInput
	fewCopies

	excuseCauses = iota
)

// Groups of causes with the same effect.
const (
	gone         = killed | stopped                 // A fault terminated the process.
	lost         = connectionLost | connectionReset // The process exited or the connection closed; this may be noticed late.
	networkFault = networkDown | tcpBackoff
	badDisk      = diskError | slowDisk
	badClock     = clockJump | clockDrift
	// stalled means that the process is alive but makes little or no progress.
	stalled = processStalled | notReading | machineStall | disruptiveCall | channelPaused | channelEmptied

	// anyDisruption is every fault or incident that keeps a process or link from working
	// normally.
	anyDisruption    = gone | lost | stalled | networkFault | badDisk | dataDamaged | badClock | resting
	causesRedelivery = gone | lost | stalled | networkFault | badClock
	// slowMachine is the time that the test machine, not the target, is to blame for.
	slowMachine = cpuStarved | machineStall
)

// first returns the index of the first cause of a set that is not empty.
func (c excuseCause) first() int { return bits.TrailingZeros64(uint64(c)) }

// when returns c if the condition holds, and the empty set otherwise.
func (c excuseCause) when(condition bool) excuseCause {
	if condition {
		return c
	}
	return 0
}

// Excuse describes one cause for which the checker may excuse an obligation or extend a
// deadline. Only Code is the same in every release.
type Excuse struct {
	Code    string // Key in Obligations.Excused and Obligations.Extended.
	Text    string // What happened.
	Affects string // What the excuse applies to.
	Ends    string // When it stops applying.
}

// Excuses returns every cause of an excuse. Each property accepts only those that can
// explain its anomaly; see Entry.Exemptions.
func Excuses() []Excuse {
	const (
		withFault = "when the fault ends"
		atOnce    = "at once"
		process   = "the process"
		broker    = "the broker"
		brokers   = "all brokers"
		channel   = "the channel"
		message   = "the message"
		late      = "when no broker has had a fault for 30 s"
	)
	return []Excuse{ // in the order of the constants
		{"process-killed", "a fault killed a process", process, "when the process is restarted"},
		{"process-stopped", "a fault stopped a process gracefully", process, "when the process is restarted"},
		{"process-stalled", "a process was paused or slowed down", process, withFault},
		{"network-fault", "traffic was dropped, delayed or damaged", "the link, or all links of the process", withFault},
		{"tcp-backoff", "TCP may still have waited to retransmit after a network fault", "the links of that fault", "after the fault's length, but at most 2 minutes, or 5 s if the fault dropped nothing"},
		{"connection-reset", "a fault reset connections", "the link, or all links of the process", withFault},
		{"disk-error", "disk operations failed", broker, withFault},
		{"disk-slow", "disk operations were slow or stuck", broker, withFault},
		{"data-damaged", "stored data was damaged or erased, or a broker restarted with such data", broker, withFault},
		{"clock-jump", "a wall clock was set forward or back", process, withFault},
		{"clock-drift", "a clock ran fast or slow, or stood still", process, withFault},
		{"disruptive-call", "an administrative call may have moved leaders", brokers, "when the call has its outcome"},
		{"channel-paused", "a channel was paused", "the channel's connections", "when the channel is resumed"},
		{"channel-emptied", "consumers may have held messages that a channel had discarded", "the channel's connections", "after one message timeout"},
		{"connection-lost", "a connection closed, a process exited, or a broker joined or left", "the connection or the process", "at once, or when the membership has changed"},
		{"machine-stalled", "the test machine stood still for a second or more", brokers, "when the harness runs again"},
		{"consumer-not-reading", "a consumer deliberately stopped reading from its connections", "the consumer", "after the announced time"},
		{"consumer-resting", "a consumer deliberately accepted no messages", "the consumer", "after the announced time"},
		{"damaged-broker", "a broker may have withdrawn to protect its damaged data", broker, "when it joins anew, or delivers a new message after a restart or 60 s after the damage"},
		{"leader-change", "another broker became leader", "the partition", atOnce},
		{"operator-procedure", "an upgrade, a rolling restart or a similar procedure was in progress", "the side topics", "when the procedure ends"},
		{"admin-operation", "a topic or channel was created, paused, resumed, emptied or deleted", "the workload's topics", atOnce},
		{"messages-discarded", "a channel was emptied or deleted", channel, atOnce},
		{"partition-reassigned", "a partition was assigned to a consumer", channel, atOnce},
		{"invalid-publish", "a producer sent an invalid publish on purpose", "the producer", atOnce},
		{"unanswered-create", "an unanswered request to create a topic may have been executed late", "the topic", late},
		{"unanswered-delete", "an unanswered request to delete a topic may have been executed late", "the topic", late},
		{"unanswered-publish", "an unanswered publish may have been executed late", "the topic", late},
		{"known-stall", "an episode triggered a known bug that only delays the system, and the scenario avoids that bug", "the deadlines that the run's omission for the bug names", "after the time that the omission gives"},
		{"cpu-starvation", "a broker or a client waited for CPU", "the broker, and the workload if it depends on that process", "after the time that the process waited"},
		{"slow-start", "the brokers' first start was slow, or they have stored a large backlog, so a recovery may be slow too", "the workload after a fault, and a restarted broker", "after twice the time of the first start; for the workload, at most one recovery bound after the fault or the broker's readiness; a large backlog adds the time that it took to send, up to a minute"},
		{"cluster-slow", "the brokers or the harness were too slow for checks that depend on time", "the side topics", atOnce},
		{"broker-rejoining", "a restarted broker was rejoining a cluster that then offers messages to its dead consumers, as a quorum queue does", "the order of marked redeliveries on the channels that the broker had served", "when the broker is ready"},
		{"unanswered-request", "an unanswered removal, finish, reset or deletion of a consumer may have been executed late", "the side topic, or one of its lanes", late},
		{"flood", "the producers sent as fast as they could, and beyond the target's size limit", "the sends and their connections", "when the brokers serve again after the episode"},
		{"message-timeout", "a delivery may have timed out", message, "at its next delivery"},
		{"stale-delivery", "a delivery or response may have crossed a newer one", message, "at its next delivery"},
		{"backlog", "a message waited behind others", message, "when the channel is idle or delivers a newer message; for a send, when the earlier sends are acked"},
		{"consumers-busy", "the consumers worked near their capacity", channel, "with the quiet window or the drain"},
		{"retention", "a message passed a limit of its topic's retention", message, "it does not apply if the message was missing before"},
		{"window-ended", "a quiet window ended before its bound, without steady progress", "one producer or channel", "with the window"},
		{"copy-compacted", "compaction may have removed a copy of a message that was sent again", message, "it does not apply before the second send, or to the loss of all copies"},
		{"key-forgotten", "an idempotency key had expired, or a restarted broker no longer had its message", message, "it does not apply to more copies than sends"},
		{"forwarded-again", "the target may have forwarded a message between its queues twice", message, "it applies only to redeliveries"},
		{"not-promised", "the application does not make the promise for the class of any fault that could have broken it", "the input or the check", "it does not apply if no fault was near"},
		{"malformed-input", "the application got an input without a valid id", "effects without an id", "with the run"},
		{"few-replicas", "a side topic had fewer than three replicas, and as many brokers lost data", "the side topic", "it does not apply to messages that were sent later"},
	}
}
