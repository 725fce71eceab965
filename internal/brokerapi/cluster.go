package brokerapi

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Texts that the broker's core chooses. A test in broker/server keeps them equal to the core's.
const (
	HealthOK      = "OK" // the health of a node that has no problem
	RoleLeader    = "leader"
	StateHealthy  = "healthy"
	StateDegraded = "degraded"

	conflictPrefix = "cannot form a cluster: " // starts the health of a node whose peers disagree about the cluster
)

// MetadataGroup is the number of the Raft group that holds the members, topics and channels.
const MetadataGroup = 0

// ClusterStatus is the JSON response to GET /cluster: one node's view of the cluster, taken
// from a consistent snapshot.
type ClusterStatus struct {
	Node       uint64         `json:"node"`
	Health     string         `json:"health"`               // "OK", or the reason why publishes are refused or soon may be
	Quarantine string         `json:"quarantine,omitempty"` // why this node has stopped participating; empty if it has not
	Members    []MemberStatus `json:"members"`
	Draining   []uint64       `json:"draining"` // nodes that must not become leader
	Groups     []GroupStatus  `json:"groups"`   // sorted by group; group 0 holds the metadata
	Level      int            `json:"level"`    // the cluster's feature level

	Number int `json:"cluster_number,omitempty"` // the first hexadecimal digit of the cluster's message IDs

	Joining []JoiningStatus `json:"joining,omitempty"` // members that do not vote in every group yet
	Leaving []uint64        `json:"leaving,omitempty"` // removed or replaced nodes that a group still needs
	Removed []uint64        `json:"removed,omitempty"` // nodes whose removal is complete

	PeerTLS *PeerTLSStatus `json:"peer_tls,omitempty"` // nil if the node has no peer address
}

// JoiningStatus is the progress of a node that is being added.
type JoiningStatus struct {
	Node      uint64 `json:"node"`
	Reachable bool   `json:"reachable"`        // the queried node has heard from it recently
	Voting    int    `json:"voting_groups"`    // number of groups in which it votes
	Pending   uint64 `json:"pending_messages"` // upper bound on the messages that it still has to copy

	Replaces uint64 `json:"replaces,omitempty"` // the member that is removed once it has joined; set from feature level 3 on
}

// MemberStatus describes one cluster member, as recorded in the metadata group.
type MemberStatus struct {
	ID      uint64 `json:"id"`
	Address string `json:"address"`
	Learner bool   `json:"learner"` // the node replicates the log but cannot vote yet

	Pending uint64 `json:"pending_messages,omitempty"` // upper bound on the messages that it still has to copy for its current snapshots

	Tag uint32 `json:"tag,omitempty"` // a random number that lasts as long as the member's data; missing until the queried node has met it

	// The remaining fields are what the queried node last heard from the member. They are
	// zero if it has heard nothing since it started.
	Version        string `json:"version"`         // empty until the node has announced it
	SupportedLevel int    `json:"supported_level"` // highest feature level of the member's release
	PreparedLevel  int    `json:"prepared_level"`  // feature level that a release needs to open the member's data

	TCPAddress   string `json:"tcp_address,omitempty"` // host:port for clients
	HTTPAddress  string `json:"http_address,omitempty"`
	HTTPSAddress string `json:"https_address,omitempty"`
	Serving      bool   `json:"serving,omitempty"` // the member is alive and takes new clients
}

// GroupStatus is the queried node's view of one Raft group. First, Commit, Applied and Last
// are indexes in the group's log.
type GroupStatus struct {
	Group   uint32       `json:"group"`
	Role    string       `json:"role"`  // follower, candidate, leader or learner
	State   string       `json:"state"` // healthy, degraded, read-only or electing
	Term    uint64       `json:"term"`
	Lead    uint64       `json:"lead"` // ID of the leader; 0 if unknown
	First   uint64       `json:"first"`
	Commit  uint64       `json:"commit"`
	Applied uint64       `json:"applied"`
	Last    uint64       `json:"last"`
	Peers   []PeerStatus `json:"peers,omitempty"` // set only if the queried node is the leader
}

// PeerStatus is another node's replication progress in a group.
type PeerStatus struct {
	Node    uint64 `json:"node"`
	Match   uint64 `json:"match"`  // highest log index known to be on the peer's disk
	Active  bool   `json:"active"` // the leader has heard from the peer recently
	Learner bool   `json:"learner"`
}

// PeerTLSStatus says how the queried node protects its links to the other members.
type PeerTLSStatus struct {
	Mode    string       `json:"mode"`             // off, accept, dial or require
	Expires time.Time    `json:"expires,omitzero"` // first expiry in the chain of the node's certificate; zero in the mode off
	Links   []LinkStatus `json:"links"`            // one for each other member
}

// LinkStatus is the state of the two connections between the queried node and another
// member. Each is "tls", "plaintext" or "down".
type LinkStatus struct {
	Node     uint64 `json:"node"`
	Outgoing string `json:"outgoing"`
	Incoming string `json:"incoming"`
}

// Name returns the group's display name: its number, or "metadata" for group 0.
func (g GroupStatus) Name() string {
	if g.Group == MetadataGroup {
		return "metadata"
	}
	return strconv.FormatUint(uint64(g.Group), 10)
}

// FindGroup returns the group with a number, or the zero value if there is none.
func FindGroup(groups []GroupStatus, number uint32) GroupStatus {
	for _, g := range groups {
		if g.Group == number {
			return g
		}
	}
	return GroupStatus{}
}

// SameCluster reports whether two statuses have a member in common. Clusters in separate networks can
// have equal addresses, so the members' tags must not contradict it.
func (c ClusterStatus) SameCluster(other ClusterStatus) bool {
	return c.sharesAddress(other) && !c.hasOtherTags(other)
}

// hasOtherTags reports whether both statuses have the tags of some members, and none of those is equal.
// A quarantined node may have lost its data, and its tag with it.
func (c ClusterStatus) hasOtherTags(other ClusterStatus) bool {
	if c.Quarantine != "" || other.Quarantine != "" {
		return false
	}
	compared := false
	for _, a := range c.Members {
		for _, b := range other.Members {
			if a.ID != b.ID || a.Tag == 0 || b.Tag == 0 {
				continue
			}
			if a.Tag == b.Tag {
				return false
			}
			compared = true
		}
	}
	return compared
}

func (c ClusterStatus) sharesAddress(other ClusterStatus) bool {
	return slices.ContainsFunc(c.Members, func(a MemberStatus) bool {
		return slices.ContainsFunc(other.Members, func(b MemberStatus) bool {
			if a.HTTPAddress != "" && b.HTTPAddress != "" {
				return a.ID == b.ID && a.HTTPAddress == b.HTTPAddress
			}
			return a.ID == b.ID && a.Address == b.Address && a.Address != ""
		})
	})
}

// Troubles returns one line for each problem that keeps the node from serving all topics.
// It returns nil if the node is healthy and every group has a known, working leader.
func (c ClusterStatus) Troubles() (lines []string) {
	if c.Quarantine != "" {
		return []string{"quarantine: " + c.Quarantine}
	}
	if strings.HasPrefix(c.Health, conflictPrefix) { // this is why no group has a leader
		return []string{c.Health}
	}
	for _, g := range c.Groups {
		if g.State == StateHealthy || g.State == StateDegraded {
			continue
		}
		why := "no leader is known"
		if g.Lead != 0 {
			why = fmt.Sprintf("node %d leads it without a majority", g.Lead)
		}
		lines = append(lines, fmt.Sprintf("group %s is %s: %s", g.Name(), g.State, why))
	}
	if c.Health != HealthOK && len(lines) == 0 { // otherwise Health only repeats the group problems
		lines = []string{c.Health}
	}
	return lines
}
