package hazards

import (
	"cmp"

	"pestle/faults"
)

// Needs says what a hazard needs of a target and a world.
type Needs struct {
	Cluster  bool // It applies only to several brokers.
	Replicas bool // It applies only to several brokers that work together.
	Project  bool // It applies only to the brokers of the user's Compose files.
	// Applies reports whether the target can have the hazard at all. It is nil if every target can.
	Applies func(Setup) bool

	// Limit returns a sentence if the vendor disclaims the hazard, or no run could test it. It may be nil.
	Limit func(Setup) string
	// Faults lists the kinds that a test needs besides signals. The world must be able to inject each.
	Faults []faults.Kind
	// FUSE says that a test in containers needs the file system that fails.
	FUSE bool
	// Restarts lists the kinds of which a test needs one, with the preferred first. An existing cluster must
	// have its commands.
	Restarts []faults.Kind

	// Switch returns the --set arguments without which a scenario does not aim at the hazard, or "". The kind
	// is the one of Restarts that the target can best get. Switch may be nil.
	Switch func(Setup, faults.Kind) string
}

// SeveralBrokers reports whether the hazard applies only to a cluster.
func (n Needs) SeveralBrokers() bool { return n.Cluster || n.Replicas }

// Setup holds the facts about a plan's target, clients and world that decide whether it can test a hazard.
// A field named after something missing holds a sentence or a clause with the reason, or "" if nothing is.
type Setup struct {
	Brokers     int
	Independent bool // The brokers never connect to each other.
	Existing    bool // The brokers run before and after the test, and may hold real data.
	Leases      bool // The brokers take an unanswered message back after a time.
	Delays      bool // A client can defer a message, or requeue one with a delay.

	SharesPartitions bool // The consumers of a channel share the partitions of the topic.
	BacklogInMemory  bool // The brokers keep every waiting message in memory.

	// Disclaims returns a sentence if the vendor says that even its durable setup does not survive a fault.
	Disclaims  func(Fragility) string
	NoSyncs    string // a clause: this release cannot sync its writes
	NoBlackout string // a sentence: the system relies on its replicas in place of syncs

	NoFailover    string // a sentence: the cluster need not serve while one broker is down
	NoMajority    string // a sentence: that holds even for Pestle's own clients
	NoCuts        string // a clause: Pestle cannot cut the links between the brokers
	NoLeader      string // a clause: Pestle cannot see the leader
	NoForgetting  string // a clause: the consumers cannot ignore a message
	NoReplicaRead string // a clause: the replicas cannot be read

	AimsAtHazards  bool   // The scenario has "faults: hazards".
	ReadsReplicas  bool   // The plan reads the replicas.
	DrainForDelays string // The value of phases.drain that delayed messages need; "" if the plan's is long enough.
}

// Fragility is a fault that a vendor disclaims even for its recommended durable setup. A known bug is none.
type Fragility int

// Values of a Fragility.
const (
	FragileKill      Fragility = iota + 1 // any kill or power loss
	FragileBlackout                       // a power loss of all brokers
	FragileDirectory                      // a power loss that undoes changes of directories
	FragileWrite                          // a failed write
	FragileSync                           // a failed sync, and then a power loss
	FragileStop                           // a graceful stop
	FragileDelay                          // a crash while a message is delayed
	FragileHandover                       // a consumer that dies and never returns
)

// disclaimedAs returns a Needs.Limit that gives the vendor's first disclaimer among some.
func disclaimedAs(list ...Fragility) func(Setup) string {
	return func(s Setup) (sentence string) {
		for _, f := range list {
			sentence = cmp.Or(sentence, s.Disclaims(f))
		}
		return sentence
	}
}

// noPowerLoss returns a sentence if not even one broker of a cluster is meant to survive a power loss.
func (s Setup) noPowerLoss() string {
	return cmp.Or(s.Disclaims(FragileKill), because("This release loses messages in a power loss", s.NoSyncs))
}

// because returns a sentence that gives a clause as the reason for a statement, or "" without a clause.
func because(statement, clause string) string {
	if clause == "" {
		return ""
	}
	return statement + ": " + clause + "."
}
