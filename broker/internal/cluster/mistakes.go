package cluster

import (
	"fmt"

	"pestle/broker/step"
)

// exitIfStartedAsFounder makes a joining node exit if its data directory was created without
// --join, and reports whether it did. Such a directory has the ID and the members of a
// cluster that never started, so the running cluster that sent f would ignore it forever.
func (p *Peers) exitIfStartedAsFounder(f Frame, fx *step.Effects) bool {
	founder := !p.Identity.Born && p.Meta.Groups != 0
	otherCluster := f.Begun && f.Known == 0 && f.Cluster != 0 && f.Cluster != p.Identity.Cluster
	if !p.Config.Join || !founder || !otherCluster || !hasMember(p.Config.Cluster, f.From) {
		return false
	}
	p.Exit(fx, fmt.Sprintf("this node cannot join the cluster of node %d, because it was first started without --join; "+
		"it has never served clients, so empty its data directory and start it again with --join", f.From))
	return true
}

// warnOfDuplicateID logs that f comes from a second node with a member's ID. That node
// cannot log the mistake itself, because responses go to the member's address.
func (p *Peers) warnOfDuplicateID(f Frame, fx *step.Effects) {
	if f.Instance != p.InstanceOf(f.From) && f.Address != p.AddressOf(f.From) && p.shouldWarn(f.From) {
		fx.Warn("ignoring a node that has the ID of another node", step.Int("peer", f.From), step.String("address", f.Address),
			step.Advice("restart it with an empty data directory and a --node-id that was never used; a node that moves must keep its data directory"))
	}
}
