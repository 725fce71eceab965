package server

import (
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"pestle/broker/cluster"
	"pestle/broker/step"
)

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
}

// MemberStatus describes one cluster member, as recorded in the metadata group.
type MemberStatus struct {
	ID      uint64 `json:"id"`
	Address string `json:"address"`
	Learner bool   `json:"learner"` // the node replicates the log but cannot vote yet

	// The remaining fields are what the queried node last heard from the member. They are
	// zero if it has heard nothing since it started.
	Version        string `json:"version"`         // also empty for release 4a60afa, which announces none
	SupportedLevel int    `json:"supported_level"` // highest feature level of the member's release
	PreparedLevel  int    `json:"prepared_level"`  // feature level that a release needs to open the member's data

	TCPAddress   string `json:"tcp_address,omitempty"` // host:port for clients; release 4a60afa announces none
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

// Name returns the group's display name: its number, or "metadata" for group 0.
func (g GroupStatus) Name() string { return groupName(g.Group) }

func groupName(group uint32) string {
	if group == 0 {
		return "metadata"
	}
	return strconv.FormatUint(uint64(group), 10)
}

// Troubles returns one line for each problem that keeps the node from serving all topics.
// It returns nil if the node is healthy and every group has a known, working leader.
func (c ClusterStatus) Troubles() (lines []string) {
	if c.Quarantine != "" {
		return []string{"quarantine: " + c.Quarantine}
	}
	if strings.HasPrefix(c.Health, cluster.ConflictText) { // this is why no group has a leader
		return []string{c.Health}
	}
	for _, g := range c.Groups {
		if g.State == step.Healthy.String() || g.State == step.Degraded.String() {
			continue
		}
		why := "no leader is known"
		if g.Lead != 0 {
			why = fmt.Sprintf("node %d leads it without a majority", g.Lead)
		}
		lines = append(lines, fmt.Sprintf("group %s is %s: %s", g.Name(), g.State, why))
	}
	if c.Health != healthy && len(lines) == 0 { // otherwise Health only repeats the group problems
		lines = []string{c.Health}
	}
	return lines
}

func describeCluster(st *step.Stats) ClusterStatus {
	out := ClusterStatus{
		Node: st.Node, Health: st.Health, Quarantine: st.Quarantine,
		Members:  make([]MemberStatus, 0, len(st.Cluster)),
		Draining: append([]uint64{}, st.Draining...),
		Groups:   describeGroups(st.Groups),
	}
	out.Leaving, out.Removed = st.Leaving, st.Removed
	for _, j := range st.Joining {
		out.Joining = append(out.Joining, JoiningStatus(j))
	}
	for _, m := range st.Cluster {
		out.Members = append(out.Members, MemberStatus{ID: m.ID, Address: m.Address, Learner: m.Learner})
	}
	out.describeReleases(st)
	return out
}

func describeGroups(groups []step.GroupStats) []GroupStatus {
	out := make([]GroupStatus, 0, len(groups))
	for _, g := range groups {
		group := GroupStatus{
			Group: g.Group, Role: g.Role.String(), State: g.State.String(), Term: g.Term, Lead: g.Lead,
			First: g.First, Commit: g.Commit, Applied: g.Applied, Last: g.Last,
		}
		for _, p := range g.Peers {
			group.Peers = append(group.Peers, PeerStatus(p))
		}
		out = append(out, group)
	}
	return out
}

// cluster handles GET /cluster.
func (s *Server) cluster(r *http.Request) (any, error) {
	reply, err := s.ask(r.Context(), step.Request{Kind: step.ReqStats, Brief: true})
	if err != nil {
		return nil, err
	}
	status := describeCluster(reply.Stats)
	status.PeerTLS = s.describePeerTLS(status.Members)
	return status, nil
}

// transfer handles POST /cluster/transfer?group=&node=, which transfers the leadership of
// one group, or of all groups, to the node.
func (s *Server) transfer(r *http.Request) (any, error) {
	return s.change(r, func(values url.Values) (step.Request, error) {
		group, err := groupOf(values)
		if err != nil {
			return step.Request{}, err
		}
		node, err := nodeOf(values, "node")
		return step.Request{Kind: step.ReqTransfer, Group: group, Node: node}, err
	})
}

// drain handles POST /cluster/drain?node=&undo=, which moves all leadership away from the
// node.
func (s *Server) drain(r *http.Request) (any, error) {
	return s.change(r, func(values url.Values) (step.Request, error) {
		node, err := nodeOf(values, "node")
		return step.Request{Kind: step.ReqDrain, Node: node, Undo: flag(values, "undo", false, true)}, err
	})
}

// replace handles POST /cluster/replace?node=&new=&address=, which replaces a node that
// lost its data with a new node that was started to join the cluster. Without new and
// address, the old node is just removed.
func (s *Server) replace(r *http.Request) (any, error) {
	return s.change(r, func(values url.Values) (step.Request, error) {
		req := step.Request{Kind: step.ReqReplace, Address: values.Get("address")}
		var err error
		if req.Node, err = nodeOf(values, "node"); err != nil || !values.Has("new") && req.Address == "" {
			return req, err
		}
		if req.NewNode, err = nodeOf(values, "new"); err != nil {
			return req, err
		}
		if _, _, err := net.SplitHostPort(req.Address); err != nil {
			return req, &httpError{http.StatusBadRequest, "INVALID_ARG_ADDRESS", fmt.Sprintf("address %q: give host:port, where the other nodes reach node %d", req.Address, req.NewNode)}
		}
		return req, nil
	})
}

// add handles POST /cluster/add?node=&address=, which adds a node that was started, or will
// be started, to join the cluster.
func (s *Server) add(r *http.Request) (any, error) {
	return s.change(r, func(values url.Values) (step.Request, error) {
		node, err := nodeOf(values, "node")
		if err != nil {
			return step.Request{}, err
		}
		address := values.Get("address")
		if !isPeerAddress(address) {
			return step.Request{}, &httpError{http.StatusBadRequest, "INVALID_ARG_ADDRESS", fmt.Sprintf("address %q must be the host:port at which the other nodes reach node %d", address, node)}
		}
		return step.Request{Kind: step.ReqAdd, Node: node, Address: address}, nil
	})
}

// isPeerAddress reports whether address is a host:port that other nodes can dial, and that
// can be written in --cluster.
func isPeerAddress(address string) bool {
	host, port, err := net.SplitHostPort(address)
	number, portErr := strconv.ParseUint(port, 10, 16)
	return err == nil && portErr == nil && number != 0 && host != "" && !net.ParseIP(host).IsUnspecified() &&
		!strings.ContainsFunc(host, func(c rune) bool { return c <= ' ' || c > '~' || c == ',' })
}

// remove handles POST /cluster/remove?node=, which removes a node from the cluster.
func (s *Server) remove(r *http.Request) (any, error) {
	return s.change(r, func(values url.Values) (step.Request, error) {
		node, err := nodeOf(values, "node")
		return step.Request{Kind: step.ReqRemove, Node: node}, err
	})
}

// change parses r into a cluster administration request and submits it to the core.
func (s *Server) change(r *http.Request, parse func(url.Values) (step.Request, error)) (any, error) {
	values, err := parameters(r)
	if err != nil {
		return nil, err
	}
	req, err := parse(values)
	if err != nil {
		return nil, err
	}
	_, err = s.ask(r.Context(), req)
	return "OK", err
}

// nodeOf parses the named query parameter as a node ID.
func nodeOf(values url.Values, parameter string) (uint64, error) {
	if !values.Has(parameter) {
		return 0, refuse(http.StatusBadRequest, "MISSING_ARG_"+strings.ToUpper(parameter))
	}
	node, err := strconv.ParseUint(values.Get(parameter), 10, 64)
	if err != nil || node == 0 {
		return 0, &httpError{http.StatusBadRequest, "INVALID_ARG_" + strings.ToUpper(parameter), "ids of nodes are numbers from 1"}
	}
	return node, nil
}

// groupOf parses the "group" query parameter: a number, "metadata" or "all".
func groupOf(values url.Values) (uint32, error) {
	switch text := values.Get("group"); text {
	case "":
		return 0, refuse(http.StatusBadRequest, "MISSING_ARG_GROUP")
	case "all":
		return step.AllGroups, nil
	case groupName(0):
		return 0, nil
	default:
		group, err := strconv.ParseUint(text, 10, 32)
		if err != nil || group == step.AllGroups {
			return 0, &httpError{http.StatusBadRequest, "INVALID_ARG_GROUP", "give the number of a group, metadata or all"}
		}
		return uint32(group), nil
	}
}
