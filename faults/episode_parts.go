package faults

// This file names the parts of an episode. Its state of the messages is an Evidence.

// The impairments, which hinder the brokers or break their clients' connections before the main fault.
const (
	FailingWrites  = "failing-writes"
	FailingSyncs   = "failing-syncs"
	FailingReads   = "failing-reads"
	SlowDisk       = "slow-disk"
	Partitioned    = "partition"
	LaggingReplica = "lagging-replica"

	ResetConnections    = "reset-connections"
	HalfOpenConnections = "half-open-connections"
	StalledConnections  = "stalled-connections"
	CutFrames           = "cut-frames"
)

// None is the main fault of an episode whose brokers keep running.
const None Kind = "none"

// MainFaults lists the kinds that can be the main fault of an episode.
func MainFaults() []Kind { return []Kind{Kill, Stop, PowerLoss, Pause, Redeploy, None} }

// The moments of the main fault.
const (
	During        = "during"         // it ends the impairment
	RestartInside = "restart-inside" // the victims restart while they are still impaired
	JustAfter     = "after"
	InRecovery    = "in-recovery" // a second fault meets the recovery from the first
)

// The victims of the main fault. An episode of a single broker names none.
const (
	VictimLeader   = "leader"
	VictimFollower = "follower"
	VictimOne      = "one" // any broker, if none is seen to lead
	VictimMajority = "majority"
	VictimAll      = "all"
	VictimEach     = "each" // all brokers, one at a time
	VictimConsumer = "consumer"
)

// LargeBacklog is the number of unfinished messages from which a backlog is large.
const LargeBacklog = 1000
