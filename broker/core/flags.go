package core

import (
	"cmp"
	"fmt"
	"slices"

	"pestle/broker/internal/cluster"
	"pestle/broker/step"
)

// checkFlags returns an error if the node's configuration contradicts the cluster that its
// journal describes. Such flags would have no effect, and the operator would believe that
// they have changed the cluster.
//
// The flags with which a node was first started never contradict the journal, whatever was
// added, removed or replaced since. Different addresses are no contradiction either.
func (c *Core) checkFlags() error {
	if c.Meta.Groups == 0 || c.peers.Identity.Quarantine != "" {
		return nil // The node has not joined a cluster yet, or will take no part in it.
	}
	problem, remedy := c.flagConflict()
	if problem == "" {
		return nil
	}
	if !c.peers.Identity.Born {
		remedy = "This node has not been part of a running cluster: to use the new flags, empty its data directory, and repeat the restore if it came from a backup"
	}
	return fmt.Errorf("%s. %s", problem, remedy)
}

// flagConflict describes the first flag that contradicts the journal, and what to do.
func (c *Core) flagConflict() (problem, remedy string) {
	cfg := c.Config
	if !cfg.DefaultGroups && cfg.DataGroups != c.Meta.Groups {
		return fmt.Sprintf("--data-groups is %d, but the data directory was created with %d", cfg.DataGroups, c.Meta.Groups),
			"The number of data groups cannot be changed: start without --data-groups, or move to a new cluster with pestle broker backup and pestle broker restore"
	}
	if cfg.ClusterNumber != 0 && cfg.ClusterNumber != c.Meta.ClusterNumber() {
		return fmt.Sprintf("--cluster-number is %d, but the data directory belongs to a cluster with the number %d", cfg.ClusterNumber, c.Meta.ClusterNumber()),
			"A cluster's number cannot be changed: check --data-path, or start without --cluster-number"
	}
	var stored []step.Member
	var missing, unknown []uint64
	retired := 0
	for _, m := range c.Meta.Members {
		if m.Retired {
			retired++
			continue
		}
		if m.Replaces != 0 { // The list may have either of the two nodes.
			retired++
		}
		stored = append(stored, step.Member{ID: m.ID, Address: cmp.Or(m.Address, c.peers.AddressOf(m.ID))})
		if !m.Added && !slices.ContainsFunc(cfg.Cluster, func(listed step.Member) bool { return listed.ID == m.ID }) {
			missing = append(missing, m.ID)
		}
	}
	for _, m := range cfg.Cluster {
		if c.Meta.Member(m.ID) == nil && m.ID != cfg.Node {
			unknown = append(unknown, m.ID)
		}
	}
	holds, restart := "the cluster "+cluster.FormatMembers(stored), "--cluster "+cluster.FormatMembers(stored)
	if len(stored) == 1 && stored[0].ID == cfg.Node {
		holds, restart = "a single node", "--cluster "+cluster.FormatMembers([]step.Member{{ID: cfg.Node, Address: c.peers.AddressOf(cfg.Node)}})
	}
	switch {
	case len(stored) > 1 && !c.peers.Listens():
		return "--cluster is missing, but the data directory belongs to " + holds,
			"Start with " + restart + "; to shrink a cluster, run pestle cluster remove"
	case cfg.Join && len(unknown) > 0 && len(unknown) == len(cfg.Cluster)-1:
		return "--join and --cluster name another cluster, but the data directory belongs to " + holds,
			"A node joins with an empty data directory, through pestle cluster add; to keep this data, start with " + restart + " and without --join"
	case cfg.Join:
		return "", "" // The list only says where to find the cluster.
	case len(unknown) > 0:
		return fmt.Sprintf("--cluster lists node %d, but the data directory belongs to %s", unknown[0], holds),
			fmt.Sprintf("Start with %s, also if the members changed while this node was down. To grow the cluster, then start each new node with --join and run: pestle cluster add %d --address %s",
				restart, unknown[0], c.peers.AddressOf(unknown[0]))
	case len(missing) > retired: // A replacement is not marked as added, so each retired node accounts for one.
		return fmt.Sprintf("--cluster does not list node %d, but the data directory belongs to %s", missing[0], holds),
			fmt.Sprintf("Start with %s. To shrink the cluster, then run: pestle cluster remove %d", restart, missing[0])
	}
	return "", ""
}
