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

// The impairments of a repair. Each names the broker that falls behind the others, and then returns.
const (
	StaleLeader         = "stale-leader"
	StaleFollower       = "stale-follower"
	StaleChannelLeader  = "stale-channel-leader"
	StaleMetadataLeader = "stale-metadata-leader"
)

// StaleBrokers lists the impairments of a repair.
func StaleBrokers() []string {
	return []string{StaleLeader, StaleFollower, StaleChannelLeader, StaleMetadataLeader}
}

// The ways in which a broker becomes stale. One that is cut off keeps running at first, and so may
// take writes that it cannot replicate.
const (
	CutOff          = "cut-off"
	CutOffAndKilled = "cut-off-and-killed"
	CutOffAndPaused = "cut-off-and-paused"
	Killed          = "killed"
	Stopped         = "stopped"
	Paused          = "paused"
)

// Absences lists those ways.
func Absences() []string {
	return []string{CutOff, CutOffAndKilled, CutOffAndPaused, Killed, Stopped, Paused}
}

// BeginsWithCut reports whether a broker is cut off first in one of those ways.
func BeginsWithCut(absence string) bool {
	return absence == CutOff || absence == CutOffAndKilled || absence == CutOffAndPaused
}

// FarBehind is the number of acks that a broker must miss before it needs a repair.
const FarBehind = 32

// The ways in which a stale broker leads after its repair.
const (
	Leads     = "leads"      // on request if the system allows that, and otherwise as with IsElected
	IsElected = "is-elected" // the leader is cut off while no other broker is as recent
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

	InRepair      = "in-repair"       // a stale broker is catching up over a thin link
	InSlowRepair  = "in-slow-repair"  // its disk is slow too
	TwiceInRepair = "twice-in-repair" // as InRepair, and the fault then strikes whoever leads next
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
	VictimMember   = "member" // a consumer that shares partitions with others, and then joins them again
	VictimStale    = "stale"  // the broker that is being repaired
)

// LargeBacklog is the number of unfinished messages from which a backlog is large.
const LargeBacklog = 1000
