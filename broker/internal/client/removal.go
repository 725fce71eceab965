package client

import (
	"fmt"

	"pestle/broker/internal/cluster"
	"pestle/broker/internal/proposal"
	"pestle/broker/step"
)

// rollCallTimeout is how long a removal or an upgrade waits for other nodes to respond.
const rollCallTimeout = 2000 * step.Millisecond

// removal is a request to remove or replace a node. It is proposed only after a majority of
// the remaining voters has responded to this node. Earlier contact does not count, because
// a voter may have failed just before the request.
type removal struct {
	admin    *admin
	request  *step.Request
	proposal proposal.Proposal
	tick     uint64 // tick in which the request arrived
	deadline int64  // monotonic time at which the request is refused
	timer    step.Deadline
}

// proposeRemoval proposes the entry p, which removes r.Node from the cluster. It refuses
// the request unless a majority of the remaining voters responds.
func (c *admin) proposeRemoval(now step.Time, r *step.Request, p proposal.Proposal, fx *step.Effects) {
	x := &removal{admin: c, request: r, proposal: p, tick: c.Ticks, deadline: now.Mono + rollCallTimeout}
	x.Expire(now, fx)
}

// Expire checks which voters have responded. It runs on every tick until the removal is
// proposed or refused.
func (x *removal) Expire(now step.Time, fx *step.Effects) {
	c, r := x.admin, x.request
	var remaining, silent []uint64
	for _, id := range c.consensus.Replicas[0].Log.Conf.Voters {
		if m := c.Meta.Member(id); id == r.Node || m == nil || m.Retired {
			continue
		}
		if remaining = append(remaining, id); id != c.Config.Node && !c.peers.HeardAfter(id, x.tick) {
			silent = append(silent, id)
		}
	}
	_, unavailable := c.consensus.Refusal(0) // if the metadata group has no quorum, startWithProposal reports that
	switch {
	case len(remaining) == 0 && r.NewNode == 0:
		fx.Reply(r.ID, codeLastNode, lastNodeText(r.Node))
	case len(remaining) == 0 || 2*len(silent) < len(remaining) || unavailable || c.Stopping != step.Serving:
		c.proposeChange(now, r, x.proposal, fx)
	case now.Mono >= x.deadline:
		fx.Reply(r.ID, "MAJORITY_AT_RISK", fmt.Sprintf(
			"without node %d, the voters would be %v, and a majority is %d of them, but only %d responded (no response from %v); restart the unreachable nodes, or remove or replace them first",
			r.Node, remaining, len(remaining)/2+1, len(remaining)-len(silent), silent))
	default:
		for _, id := range silent {
			c.peers.Send(id, cluster.Hello, nil)
		}
		c.Deadlines.Set(&x.timer, now.Mono+c.Config.Tick, x)
	}
}

const codeLastNode = "LAST_NODE"

func lastNodeText(node uint64) string {
	return fmt.Sprintf("node %d is the only voter left, so removing it would destroy the cluster; add another node first, or simply stop this one", node)
}
