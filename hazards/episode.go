package hazards

import (
	"cmp"
	"math"
	"slices"

	"pestle/faults"
)

// Episode is an episode that a seed must have, if the target and the world allow it. The seed draws one value
// from each list. An empty list allows every value.
type Episode struct {
	Queues     []faults.Evidence
	Impairment string
	MainFaults []faults.Kind
	Moment     string
	Victims    []string
	Recipe
	Repair *Repair // If it is set, the episode makes a broker stale, and has none of the parts above.

	Seeds Seeds
	// Restart names a restart of all brokers. A cluster has one episode for all that name the same, with the
	// parts of each. None of them may hide the defect that another finds.
	Restart SharedRestart
	// Rank says when the seed draws the episode's parts, which depend on those drawn before. Episodes without
	// a rank come last. It is not the order in which they run.
	Rank int
}

// Repair holds what a hazard needs of an episode that makes a broker stale. An empty list allows every value.
type Repair struct {
	Stale      []string // The impairments.
	Absences   []string
	Victims    []string      // One that is listed twice comes twice as often.
	MainFaults []faults.Kind // If the space allows none of these, it has any other main fault.
	IsFar      bool          // The stale broker misses as much as a repair can, so that the others may compact their logs.
	Leads      bool          // The stale broker leads afterwards.
}

// SharedRestart is the name of a restart of all brokers, or 0 for an episode that shares none.
type SharedRestart int

// Values of a SharedRestart.
const (
	inKill SharedRestart = iota + 1
	inStop
	inBlackout
)

// Recipe says how an episode must be carried out. The seed draws the other details.
type Recipe struct {
	Outlasts  bool        // The partition, or else the outage, lasts beyond the recovery bound.
	Broker    int         // The number of the victim "one", or 0 for any.
	Failure   faults.Kind // The fault that fails writes.
	Once      bool        // Only one write fails.
	SomeReads bool        // Only some reads fail, so that a recovery gets further.
	Idles     bool        // The producers rest before the main fault.
	Model     string      // The model of a power loss.
	Reboots   bool        // The second fault is a power loss, as soon as the brokers are started.
	AtWriting bool        // The second fault comes at the first write of messages.

	MovesCoordinator bool // The broker that coordinates the victim's group is paused meanwhile.
}

// Seeds says which seeds have an episode.
type Seeds int

// Values of Seeds. Only "faults: hazards" has the episodes of the last three. The seeds of a cluster take
// turns with them instead.
const (
	Always    Seeds = iota // also beside a list of faults
	EverySeed              // every seed of "faults: hazards"
	OddSeeds               // for an episode that takes long
	EvenSeeds              // likewise
)

// Space holds the facts about a plan that decide which episodes a hazard needs.
type Space struct {
	Brokers          int
	SeesLeader       bool // A fault can name the leader of a cluster.
	Repairs          bool // An episode can make the leader stale.
	ReadsReplicas    bool
	SharesPartitions bool          // The consumers of a channel share the partitions of the topic.
	MainFaults       []faults.Kind // Those that the world can inject, and the system promises to survive.
	Restart          faults.Kind   // A kill, or a stop if the system loses messages in any kill.
	ReliesOnReplicas bool          // Only one broker at a time may lose power.
	Blackouts        bool          // All brokers may lose power at once, and the scenario does not leave that out.
	PowerLossModels  []string      // Those that the system promises to survive.
	RestartsQuickly  bool          // A seed has time for every variant of an episode.
	GrowsFiles       bool          // A full disk can be expected to fail a write.
}

// Episodes returns the episodes of all hazards, by rank.
func Episodes(space Space) (list []Episode) {
	for _, h := range all {
		if h.Episodes != nil {
			list = append(list, h.Episodes(space)...)
		}
	}
	rank := func(e Episode) int { return cmp.Or(e.Rank, math.MaxInt) }
	slices.SortStableFunc(list, func(a, b Episode) int { return cmp.Compare(rank(a), rank(b)) })
	return list
}

// oneOf returns a list for a field of an Episode.
func oneOf[T any](values ...T) []T { return values }

// anyBacklog lists the states in which a broker has acknowledged messages to lose.
func anyBacklog() []faults.Evidence { return oneOf(faults.Waiting, faults.Held) }

// allBrokers lists the victims of most episodes, because the replicas would hide what one broker loses. A
// single broker is the victim "".
func allBrokers() []string { return oneOf(faults.VictimAll, "") }

// oneBroker lists the victims that are one broker of a cluster, and the leader if that can be seen.
func oneBroker() []string { return oneOf(faults.VictimLeader, faults.VictimOne) }
