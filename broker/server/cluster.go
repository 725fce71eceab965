package server

import (
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"pestle/broker/step"
	"pestle/internal/brokerapi"
)

// The types of the response to GET /cluster.
type (
	// ClusterStatus is one node's view of the cluster, taken from a consistent snapshot.
	ClusterStatus = brokerapi.ClusterStatus
	// JoiningStatus is the progress of a node that is being added.
	JoiningStatus = brokerapi.JoiningStatus
	// MemberStatus describes one cluster member, as recorded in the metadata group.
	MemberStatus = brokerapi.MemberStatus
	// GroupStatus is the queried node's view of one Raft group.
	GroupStatus = brokerapi.GroupStatus
	// PeerStatus is another node's replication progress in a group.
	PeerStatus = brokerapi.PeerStatus
	// PeerTLSStatus says how the queried node protects its links to the other members.
	PeerTLSStatus = brokerapi.PeerTLSStatus
	// LinkStatus is the state of the two connections between the queried node and another member.
	LinkStatus = brokerapi.LinkStatus
)

func groupName(group uint32) string { return GroupStatus{Group: group}.Name() }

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
		out.Members = append(out.Members, MemberStatus{ID: m.ID, Address: m.Address, Learner: m.Learner, Pending: st.Pending[m.ID]})
	}
	describeReleases(&out, st)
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
func (s *httpAPI) cluster(r *http.Request) (any, error) {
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
func (s *httpAPI) transfer(r *http.Request) (any, error) {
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
func (s *httpAPI) drain(r *http.Request) (any, error) {
	return s.change(r, func(values url.Values) (step.Request, error) {
		node, err := nodeOf(values, "node")
		return step.Request{Kind: step.ReqDrain, Node: node, Undo: flag(values, "undo", false, true)}, err
	})
}

// replace handles POST /cluster/replace?node=&new=&address=, which replaces a node that
// lost its data with a new node that was started to join the cluster. Without new and
// address, the old node is just removed.
func (s *httpAPI) replace(r *http.Request) (any, error) {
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

// cancelReplacement handles DELETE /cluster/replace?node=, which keeps the node and removes the one
// that was to replace it.
func (s *httpAPI) cancelReplacement(r *http.Request) (any, error) {
	return s.change(r, func(values url.Values) (step.Request, error) {
		node, err := nodeOf(values, "node")
		return step.Request{Kind: step.ReqReplace, Node: node, Undo: true}, err
	})
}

// add handles POST /cluster/add?node=&address=, which adds a node that was started, or will
// be started, to join the cluster.
func (s *httpAPI) add(r *http.Request) (any, error) {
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
func (s *httpAPI) remove(r *http.Request) (any, error) {
	return s.change(r, func(values url.Values) (step.Request, error) {
		node, err := nodeOf(values, "node")
		return step.Request{Kind: step.ReqRemove, Node: node}, err
	})
}

// change parses r into a cluster administration request and submits it to the core.
func (s *httpAPI) change(r *http.Request, parse func(url.Values) (step.Request, error)) (any, error) {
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
