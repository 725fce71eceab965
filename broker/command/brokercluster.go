package command

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"pestle/broker/state"
	"pestle/broker/step"
)

// clusterFlags holds the flags that make a broker a node of a cluster.
type clusterFlags struct {
	node    uint64
	peer    string
	cluster string
	join    bool
	groups  uint32
	level   uint8
	number  uint8

	groupsFlag *pflag.Flag // --data-groups, to find out whether it was given
}

// maxDataGroups is the upper limit of --data-groups. No machine benefits from more Raft
// groups.
const maxDataGroups = 64

func (f *clusterFlags) define(flags *pflag.FlagSet) {
	flags.Uint64Var(&f.node, "node-id", 1, "`ID` of this node, from 1; never reuse the ID of a node that was removed or lost its data")
	flags.StringVar(&f.peer, "peer-address", "", "`host:port` to listen on for other nodes (default this node's address in --cluster)")
	flags.Uint8Var(&f.level, "initial-feature-level", 0, "feature `level` of a new cluster, the same on every node (default the highest)")
	flags.StringVar(&f.cluster, "cluster", "", "`nodes` of the cluster, including this one: 1=host:port,2=host:port,3=host:port")
	flags.BoolVar(&f.join, "join", false, "wait to be added to a running cluster (pestle cluster add); --cluster must list at least one of its nodes")
	flags.Uint32Var(&f.groups, "data-groups", 4, "`number` of Raft groups that topics are spread over, 1 to 64; fixed when the cluster is created")
	flags.Uint8Var(&f.number, "cluster-number", 0, "`number` from 0 to 15 that starts the cluster's message IDs; give clusters with the same consumers different ones; fixed when the cluster is created")
	f.groupsFlag = flags.Lookup("data-groups")
}

// set validates the cluster flags and copies them into cfg.
func (f *clusterFlags) set(cfg *step.Config) error {
	if f.node == 0 {
		return fmt.Errorf("--node-id is 0; it must be at least 1")
	}
	if f.groups < 1 || f.groups > maxDataGroups {
		return fmt.Errorf("--data-groups is %d; it must be 1 to %d", f.groups, maxDataGroups)
	}
	if f.level > state.MaxLevel {
		return fmt.Errorf("--initial-feature-level is %d; it must be 1 to %d", f.level, state.MaxLevel)
	}
	if f.number > state.MaxClusterNumber {
		return fmt.Errorf("--cluster-number is %d; it must be 0 to %d", f.number, state.MaxClusterNumber)
	}
	if f.number != 0 && f.level != 0 && f.level < state.Level3 {
		return fmt.Errorf("--cluster-number needs feature level %d; remove it or --initial-feature-level", state.Level3)
	}
	cfg.InitialLevel, cfg.ClusterNumber = f.level, f.number
	cfg.Node, cfg.DataGroups, cfg.Join = f.node, f.groups, f.join
	cfg.DefaultGroups = !f.groupsFlag.Changed
	if f.cluster == "" {
		switch {
		case f.join:
			return fmt.Errorf("--join needs --cluster with at least one node of the running cluster")
		case f.peer != "":
			return fmt.Errorf("--peer-address needs --cluster; for a single node, use --cluster %d=%s", f.node, f.peer)
		}
		return nil
	}
	members, err := parseMembers(f.cluster)
	if err != nil {
		return fmt.Errorf("--cluster %q: %w", f.cluster, err)
	}
	cfg.Cluster, err = f.resolveSelf(members)
	return err
}

// resolveSelf determines this node's peer address, from --peer-address or --cluster, and
// returns the member list including this node.
func (f *clusterFlags) resolveSelf(members []step.Member) ([]step.Member, error) {
	at := slices.IndexFunc(members, func(m step.Member) bool { return m.ID == f.node })
	switch {
	case at >= 0 && f.peer == "":
		f.peer = members[at].Address
	case at < 0 && !f.join:
		return nil, fmt.Errorf("--cluster %q does not list this node (--node-id %d); to add it to that cluster, start it with --join and run pestle cluster add", f.cluster, f.node)
	case at < 0:
		if err := checkAddress(f.peer); err != nil {
			return nil, fmt.Errorf("--peer-address is required because --cluster does not list this node: %w", err)
		}
		members = append(members, step.Member{ID: f.node, Address: f.peer})
	}
	return members, nil
}

// parseMembers parses a member list of the form id=host:port,id=host:port.
func parseMembers(text string) ([]step.Member, error) {
	var members []step.Member
	for entry := range strings.SplitSeq(text, ",") {
		id, address, found := strings.Cut(entry, "=")
		if !found {
			return nil, fmt.Errorf("%q must have the form id=host:port", entry)
		}
		node, err := parseNode(id)
		if err != nil {
			return nil, err
		}
		if err := checkAddress(address); err != nil {
			return nil, fmt.Errorf("node %d: %w", node, err)
		}
		for _, m := range members {
			if m.ID == node {
				return nil, fmt.Errorf("node %d is listed twice", node)
			}
			if m.Address == address {
				return nil, fmt.Errorf("nodes %d and %d have the same address", m.ID, node)
			}
		}
		members = append(members, step.Member{ID: node, Address: address})
	}
	return members, nil
}

// parseNode parses a node ID, which must be at least 1.
func parseNode(text string) (uint64, error) {
	node, err := strconv.ParseUint(text, 10, 64)
	if err != nil || node == 0 {
		return 0, fmt.Errorf("invalid node ID %q: it must be a number, 1 or higher", text)
	}
	return node, nil
}

// checkAddress returns an error unless address is a host:port that can be dialed.
func checkAddress(address string) error {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return fmt.Errorf("%w; it must be host:port", err)
	}
	n, err := strconv.ParseUint(port, 10, 16)
	if err != nil || n == 0 || host == "" {
		return fmt.Errorf("invalid address %q: it must be host:port with a port from 1 to 65535", address)
	}
	return nil
}
