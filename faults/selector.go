package faults

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// A selector is a fault target that names a broker by its current role in the cluster. The
// plan stores the selector, and the Scheduler resolves it to a process when the fault
// starts.
const (
	Leader         = "leader"          // the leader of the partition of the workload's topic
	MetadataLeader = "metadata-leader" // the leader of the metadata group
)

// Caller is the selector for the broker whose file operation triggers a fault. Only plans have it.
const Caller = "@caller"

// The selectors of an episode with a repair. Only plans have them.
const (
	ChannelLeader = "channel-leader" // the broker that leads the consumers of the episode's channel, or else the Leader
	Source        = "present-leader" // the Leader, or another broker if that is unknown or stale
	Third         = "third-broker"   // a broker that is neither stale nor the Source
)

const metadataPrefix, bystanderPrefix = "metadata-", "@bystander-"

// Bystander returns the selector for the n-th broker other than the Caller. n starts at 1.
func Bystander(n int) string { return bystanderPrefix + strconv.Itoa(n) }

// Follower returns the selector for the n-th follower of the workload topic's partition.
// Followers are ordered by broker number, and n starts at 1.
func Follower(n int) string { return "follower-" + strconv.Itoa(n) }

// MetadataFollower returns the selector for the n-th follower of the metadata group.
func MetadataFollower(n int) string { return metadataPrefix + Follower(n) }

// selector is a parsed role-based fault target, such as "leader" or "metadata-follower-2".
type selector struct {
	metadata bool
	caller   bool // the Caller takes the place of the leader
	follower int  // which follower to select, starting at 1; 0 selects the leader
	ofRepair bool // it is ChannelLeader, Source or Third
}

func parseSelector(word string) (selector, bool) {
	if word == ChannelLeader || word == Source || word == Third {
		return selector{ofRepair: true}, true
	}
	of, metadata := strings.CutPrefix(word, metadataPrefix)
	if of == Leader || word == Caller {
		return selector{metadata: metadata, caller: word == Caller}, true
	}
	prefix := "follower-"
	if strings.HasPrefix(word, bystanderPrefix) {
		prefix = bystanderPrefix
	}
	number, ok := strings.CutPrefix(of, prefix)
	n, err := strconv.Atoi(number)
	if !ok || err != nil || n < 1 || strconv.Itoa(n) != number {
		return selector{}, false
	}
	return selector{metadata: metadata, caller: prefix == bystanderPrefix, follower: n}, true
}

// IsSelector reports whether a fault's target is a role, such as "leader", rather than a
// process name.
func IsSelector(target string) bool {
	_, ok := parseSelector(target)
	return ok
}

// TargetRole returns the type of process, such as broker or producer, that a fault's target
// denotes. The target is a process name or a selector such as "leader"; ok is false if it
// is neither.
func TargetRole(target string) (role Role, ok bool) {
	if IsSelector(target) {
		return Broker, true
	}
	return RoleOf(target)
}

// OnBroker reports whether the fault's target is a broker.
func (f Fault) OnBroker() bool {
	role, _ := TargetRole(f.Target)
	return role == Broker
}

// MayMeet reports whether two fault targets can be the same process. A role such as
// "leader" can be any broker. Even "leader" and "follower-1" can be the same, because the
// leader may change between the two faults.
func MayMeet(a, b string) bool {
	if a == b {
		return true
	}
	if !IsSelector(a) && !IsSelector(b) {
		return false
	}
	roleA, _ := TargetRole(a)
	roleB, _ := TargetRole(b)
	return roleA == Broker && roleB == Broker
}

// Apart reports whether targets a and b are always different processes when resolved at the
// same time, such as two different names, or "leader" and "follower-1" of the same Raft
// group.
func Apart(a, b string) bool {
	x, selectsA := parseSelector(a)
	y, selectsB := parseSelector(b)
	switch {
	case a == b:
		return false
	case selectsA && selectsB:
		return x.metadata == y.metadata && x.caller == y.caller && !x.ofRepair && !y.ofRepair
	}
	return !MayMeet(a, b)
}

// Cluster is a snapshot of the cluster's members and leaders, used to resolve fault targets
// such as "leader".
type Cluster struct {
	Leader   string   // leader of the partition of the workload's topic; "" if unknown
	Metadata string   // leader of the metadata group; "" if unknown
	Brokers  []string // process names of the members, ordered by broker number
	Caller   string   // broker that is held before a file operation; "" if there is none
	Channel  string   // leader of the consumers of the current episode's channel; "" if unknown
	Stale    string   // broker that the current episode has made stale; "" if there is none
	Latest   string   // the latest Leader that was known
}

// findInRepair resolves ChannelLeader, Source or Third.
func (c Cluster) findInRepair(target string) (process string, ok bool) {
	if target == ChannelLeader {
		process = cmp.Or(c.Channel, c.Leader)
		return process, slices.Contains(c.Brokers, process)
	}
	others := slices.DeleteFunc(slices.Clone(c.Brokers), func(b string) bool { return b == c.Stale })
	if len(others) < 2 {
		return "", false
	}
	source := max(0, slices.Index(others, cmp.Or(c.Leader, c.Latest)))
	if target == Source {
		return others[source], true
	}
	return others[(source+1)%len(others)], true
}

// find resolves a fault's target, which may be a role such as "leader", to a process name.
func (c Cluster) find(target string) (process string, ok bool) {
	of, isSelector := parseSelector(target)
	if !isSelector {
		return target, true
	}
	if of.ofRepair {
		return c.findInRepair(target)
	}
	lead := c.Leader
	if of.metadata {
		lead = c.Metadata
	} else if of.caller {
		lead = c.Caller
	}
	if !slices.Contains(c.Brokers, lead) {
		return "", false
	}
	if of.follower == 0 {
		return lead, true
	}
	for _, b := range c.Brokers {
		if b == lead {
			continue
		}
		if of.follower--; of.follower == 0 {
			return b, true
		}
	}
	return "", false
}

// Resolve replaces roles such as "leader" in f.Target, f.Peer and f.Side with process
// names. It returns false if the target or peer matches no process of c, or both match the
// same one.
func Resolve(f Fault, c Cluster) (Fault, bool) {
	var ok bool
	if f.Target, ok = c.find(f.Target); !ok {
		return f, false
	}
	if f.Peer, ok = c.find(f.Peer); !ok || f.Peer == f.Target {
		return f, false
	}
	side := f.Side
	f.Side = nil
	for _, word := range side {
		// Skip members that have left the cluster since the plan was created.
		if process, ok := c.find(word); ok {
			f.Side = append(f.Side, process)
		}
	}
	return f, true
}

// hasSelector reports whether f's target or peer is a role, such as "leader", rather than a
// process name.
func (f Fault) hasSelector() bool { return IsSelector(f.Target) || IsSelector(f.Peer) }

// The words with which a scenario aims at several brokers, or at one that its seed draws. A plan has none of them.
const (
	AllBrokers          = "brokers"  // all brokers at once
	MostBrokers         = "majority" // a random bare majority at once
	AnyFollower         = "follower"
	AllFollowers        = "followers" // all brokers except the leader, at once
	AnyMetadataFollower = "metadata-follower"
)

// ClusterWords lists the fault targets of a scenario that are valid only in a cluster.
func ClusterWords() []string {
	return []string{Leader, AnyFollower, MetadataLeader, AnyMetadataFollower, AllFollowers, AllBrokers, MostBrokers}
}
