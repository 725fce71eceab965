package checker

import (
	"cmp"
	"slices"
)

// Names of the hazards. A hazard is a situation that a queue must survive.
const (
	HazardNodeCrash        = "node-crash"
	HazardClusterCrash     = "cluster-crash"
	HazardPowerLoss        = "power-loss"
	HazardClusterPowerLoss = "cluster-power-loss"
	HazardDirectoryLoss    = "directory-loss"
	HazardWriteError       = "write-error"
	HazardSyncError        = "sync-error"
	HazardPartition        = "partition"
	HazardLeaderChange     = "leader-change"
	HazardLongOutage       = "long-outage"
	HazardRedelivery       = "redelivery"
	HazardLeaseExpiry      = "lease-expiry"
	HazardReplicaRead      = "replica-read"
	HazardGracefulStop     = "graceful-stop"
	HazardDelayedMessages  = "delayed-messages"
	HazardConnectionLoss   = "connection-loss"
	HazardLargeBacklog     = "large-backlog"
	HazardReadError        = "read-error"
	HazardRedeploy         = "redeploy"
)

const (
	// LargeBacklog is the number of unfinished messages from which a backlog is large.
	LargeBacklog = 1000
	// largeMessage is the size from which a message is large, in bytes.
	largeMessage = 256 << 10
)

// HazardEntry describes one hazard.
type HazardEntry struct {
	Name    string
	Means   string // a clause that says what the history must show
	Finds   string // a noun phrase for the defect that it exposes
	Example string // lines of a scenario that test it, and what they need; "" if there are none

	cluster bool // it needs several nodes
}

// backlogLine is a fault line that builds a backlog for the faults of afterBacklog.
const (
	backlogLine  = "{name: away, kind: kill, target: consumer, for: 4s}"
	afterBacklog = "after: {fault: away, delay: 1s}"
)

// Hazards returns the catalog of hazards, in the order in which results list them.
func Hazards() []HazardEntry {
	overBacklog := func(fault string) string { return backlogLine + ", {" + fault + ", " + afterBacklog + "}" }
	const later = "for: 500ms, overlap: on, after: {fault: away, delay: 3s}}"
	return []HazardEntry{{
		Name: HazardNodeCrash, Means: "a broker is killed over a backlog", Finds: "an acknowledgement from memory",
		Example: overBacklog("kind: kill, target: broker, for: 500ms"),
	}, {
		Name: HazardClusterCrash, Means: "all brokers are killed at once over a backlog", Finds: "a cluster that only replicates in memory",
		Example: overBacklog("kind: kill, target: brokers, for: 500ms"), cluster: true,
	}, {
		Name: HazardPowerLoss, Means: "a broker loses power over a recent backlog", Finds: "a missing sync",
		Example: overBacklog("kind: power-loss, target: broker, for: 500ms"),
	}, {
		Name: HazardClusterPowerLoss, Means: "all brokers lose power at once over a recent backlog", Finds: "a missing sync that the replicas hide",
		Example: overBacklog("kind: power-loss, target: brokers, for: 500ms"), cluster: true,
	}, {
		Name: HazardDirectoryLoss, Means: "all brokers lose power over a backlog, in a way that can undo changes of directories", Finds: "a missing sync of a directory",
		Example: overBacklog("kind: power-loss, target: brokers, model: total, for: 500ms"),
	}, {
		Name: HazardWriteError, Means: "a write to a file with messages fails, and a backlog lasts until that broker has exited or crashed", Finds: "an ignored write error",
		Example: overBacklog(`kind: disk-write-short, target: broker-1, count: 1, files: "{messages}", for: 1s`) + ", {kind: kill, target: broker-1, " + later,
	}, {
		Name: HazardSyncError, Means: "a sync of a file with messages fails, and a backlog lasts until that broker has lost power", Finds: "a failed sync that is ignored or tried again",
		Example: overBacklog(`kind: fsync-error, target: broker-1, count: 1, files: "{messages}", for: 1s`) + ", {kind: power-loss, target: broker-1, " + later,
	}, {
		Name: HazardPartition, Means: "the leader gets publishes while it is cut off from the majority, until it is replaced or the recovery bound has passed", Finds: "a leader that acknowledges alone",
		Example: "{kind: partition, target: leader, shape: isolate, for: 15s, when: last}, with one producer for each broker", cluster: true,
	}, {
		Name: HazardLeaderChange, Means: "another broker becomes the leader while at least half of the brokers keep running, and publishes are acknowledged before and after that", Finds: "a broken or missing failover",
		Example: "{kind: kill, target: leader, for: 15s, when: last}", cluster: true,
	}, {
		Name: HazardLongOutage, Means: "a minority of the brokers stays down beyond the recovery bound while publishes go on", Finds: "a cluster that serves nobody without one node",
		Example: "{kind: kill, target: leader, for: 1m, when: last}, for longer than phases.recovery", cluster: true,
	}, {
		Name: HazardRedelivery, Means: "a consumer dies holding a message, which is delivered again before any broker restarts, and to another consumer in its absence if the channel has one", Finds: "a message that stays with a dead consumer",
		Example: "{kind: kill, target: consumer, for: 8s, when: last}, on a channel with in_flight: 50 and work: 1s",
	}, {
		Name: HazardLeaseExpiry, Means: "an unanswered message is delivered again after its lease, with no fault in between", Finds: "a lease that never expires",
		Example: "a channel with in_flight: 10 and forget: 5%",
	}, {
		Name: HazardReplicaRead, Means: "every replica is read, with the messages from the time of the faults if the run can keep those", Finds: "a follower that drops messages",
		Example: "the key phases.read_replicas: on", cluster: true,
	}, {
		Name: HazardGracefulStop, Means: "a broker is stopped gracefully over a backlog", Finds: "a shutdown that drops messages",
		Example: overBacklog("kind: stop, target: broker, for: 500ms"),
	}, {
		Name: HazardDelayedMessages, Means: "a broker crashes while a message is deferred, or requeued with a delay", Finds: "a delay that is kept only in memory",
		Example: "{kind: kill, target: broker, for: 500ms, when: last}, on a channel with requeue: 20% and requeue_delay: 3s",
	}, {
		Name: HazardConnectionLoss, Means: "the connections of a producer and of a consumer break while they carry messages, and both ends live on", Finds: "a message that is lost with its connection",
		Example: "{kind: reset, target: producer, times: 3}, {kind: reset, target: consumer, times: 3}",
	}, {
		Name: HazardLargeBacklog, Means: "a broker restarts over at least 1,000 waiting messages, and was offered one of at least 256 KiB", Finds: "a limit that drops messages in silence",
		Example: "episodes: [{queue: large, blow: kill}]",
	}, {
		Name: HazardReadError, Means: "reads of a file with messages fail while a broker restarts over a backlog", Finds: "a read error that is taken for the end of the data",
		Example: "episodes: [{impairment: failing-reads, blow: kill}]",
	}, {
		Name: HazardRedeploy, Means: "all brokers of a Compose project get new containers at once over a backlog", Finds: "data that is on no named volume, or that depends on a host name",
		Example: "episodes: [{blow: redeploy}]",
	}}
}

// FindHazard returns the entry of a hazard. For a name of a later release, it has only that name.
func FindHazard(name string) HazardEntry {
	for _, entry := range Hazards() {
		if entry.Name == name {
			return entry
		}
	}
	return HazardEntry{Name: name}
}

// HazardScope says which hazards concern a run. It never makes a hazard count as tested. With the
// zero value, every hazard but redeploy applies that the history has enough brokers for.
type HazardScope struct {
	None          bool              // The run tests an application, and its result lists no hazards.
	Nodes         int               // Number of brokers at the start; 0 if only the history shows it.
	Independent   bool              // The brokers do not replicate, so a crash meets only the messages of that broker.
	ClientProgram bool              // The producers run the user's program, which is not known to find the leader.
	Redeployable  bool              // The brokers are those of a Compose project.
	Inapplicable  []string          // Hazards that the target cannot have, such as lease-expiry without leases.
	Limits        map[string]string // For Hazard.Limit, by name.
	Lacks         map[string]Lack   // What the user must add to test each hazard, by name.
}

// Lack says what an untested hazard needs. Unlike a limit, it is something that the user can supply.
type Lack struct {
	Needs  Need
	Switch string // See Hazard.Switch.
	Keys   string // See Hazard.Keys.
}

// Need is the stable code for what an untested hazard needs.
type Need string

// Values of a Need.
const (
	NeedsSeeds      Need = "seeds"      // The scenario aims at the hazard.
	NeedsEpisodes   Need = "episodes"   // The scenario's own faults meet it only by chance.
	NeedsPermission Need = "permission" // compose.allow lacks power-loss.
	NeedsCommands   Need = "commands"   // A node of target.running lacks a command for the fault.
	NeedsRoot       Need = "root"
	NeedsFUSE       Need = "fuse" // The container engine could not provide the file system that fails.
)

// HazardStatus is the one answer that every report gives for a hazard.
type HazardStatus string

// Values of a HazardStatus, from the weakest to the strongest.
const (
	HazardUntested  HazardStatus = "untested"
	HazardTested    HazardStatus = "tested"
	HazardSuspected HazardStatus = "suspected" // It may have caused a violation.
	HazardFailed    HazardStatus = "failed"    // A violation occurred under it.
)

// stronger returns the status of a hazard in two sets of runs together.
func (s HazardStatus) stronger(other HazardStatus) HazardStatus {
	order := []HazardStatus{HazardUntested, HazardTested, HazardSuspected, HazardFailed}
	if slices.Index(order, other) > slices.Index(order, s) {
		return other
	}
	return s
}

// Hazard says whether a run, or several runs, tested one hazard.
type Hazard struct {
	Name     string       `json:"name"`               // name of the hazard
	Status   HazardStatus `json:"status,omitempty"`   // failed, suspected (it may have caused a violation), tested or untested; missing in the files of earlier releases
	Tested   bool         `json:"tested"`             // whether the history shows it, or the broker failed under it
	Count    int64        `json:"count,omitempty"`    // how often it occurred
	Unserved int64        `json:"unserved,omitempty"` // for long-outage, the longest time in which no publish was acknowledged, in ns
	Limit    string       `json:"limit,omitempty"`    // why hazards: all does not require it: the world can never produce it, or the vendor disclaims it
	Why      string       `json:"why,omitempty"`      // for replica-read, why a run that tried to test it did not
	Needs    Need         `json:"needs,omitempty"`    // without a limit, what a test needs: seeds, episodes, permission, commands, root or fuse
	Switch   string       `json:"switch,omitempty"`   // the --set arguments with which the scenario would aim at it, quoted for a shell
	Keys     string       `json:"keys,omitempty"`     // the scenario keys of the missing commands
}

// AddHazards returns the hazards of two sets of runs together. A hazard keeps its limit only if all
// runs that it applies to have one. The result is nil only if both lists are.
func AddHazards(a, b []Hazard) []Hazard {
	if a == nil {
		return slices.Clone(b)
	}
	sum := slices.Clone(a)
	for _, h := range b {
		i := slices.IndexFunc(sum, func(o Hazard) bool { return o.Name == h.Name })
		if i < 0 {
			sum = append(sum, h)
			continue
		}
		total := &sum[i]
		total.Tested = total.Tested || h.Tested
		total.Count += h.Count
		total.Unserved = max(total.Unserved, h.Unserved)
		total.Why = cmp.Or(total.Why, h.Why)
		total.Status = total.Status.stronger(h.Status)
		if total.Needs == "" || h.Needs == NeedsSeeds {
			total.Needs, total.Switch, total.Keys = h.Needs, h.Switch, h.Keys
		}
		if total.Tested {
			total.Why, total.Needs, total.Switch, total.Keys = "", "", "", ""
		}
		if h.Limit == "" {
			total.Limit = ""
		}
	}
	if len(sum) > len(a) {
		sortHazards(sum)
	}
	return sum
}

func sortHazards(list []Hazard) {
	catalog := Hazards()
	rank := func(h Hazard) int {
		return slices.IndexFunc(catalog, func(entry HazardEntry) bool { return entry.Name == h.Name })
	}
	slices.SortStableFunc(list, func(a, b Hazard) int { return cmp.Compare(rank(a), rank(b)) })
}
