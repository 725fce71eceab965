package client

import (
	"fmt"
	"strings"

	"pestle/broker/internal/cluster"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Error codes of requests that concern the cluster's feature level, the version of the data
// formats that all nodes support.
const (
	CodeLevelTooLow    = "FEATURE_LEVEL_TOO_LOW" // the request needs a higher feature level
	CodeUpgradeBlocked = "UPGRADE_BLOCKED"       // some member is not known to support the next feature level
)

// levelAdvice returns "" if the cluster has reached the given feature level. Otherwise it
// returns a message that says which level the named feature needs, and how to upgrade.
func (c *node) levelAdvice(level state.Level, feature string) string {
	if c.Meta.Level >= level {
		return ""
	}
	text := fmt.Sprintf("%s needs cluster feature level %d, but the cluster is at level %d", feature, level, c.Meta.Level)
	if c.peers.Identity.Level >= level {
		return text + "; the upgrade has started, so try again, or run pestle cluster upgrade to see which node it waits for"
	}
	return text + "; once every node runs this release, run pestle cluster upgrade"
}

// requireLevel reports whether the cluster has reached the feature level that a request
// needs. If not, it refuses the request. The refusal quotes the string argument, such as
// "adding a node".
func (c *node) requireLevel(r *step.Request, level state.Level, feature string, fx *step.Effects) bool {
	advice := c.levelAdvice(level, feature)
	if advice != "" {
		fx.Reply(r.ID, CodeLevelTooLow, advice)
	}
	return advice == ""
}

// upgradeRequest is a request to raise the cluster to the highest feature level that this
// node supports. The first step cannot be undone, so it is taken only after every member has
// responded. Earlier contact does not count, because a member may have stopped, or have been
// rolled back, just before the request.
type upgradeRequest struct {
	admin    *admin
	request  *step.Request
	tick     uint64 // tick in which the request arrived
	deadline int64  // monotonic time at which a silent member blocks the upgrade
	timer    step.Deadline
}

// upgrade starts the upgrade, unless some member is not known to support it. The nodes
// complete the upgrade by themselves; see package cluster.
func (c *admin) upgrade(now step.Time, r *step.Request, fx *step.Effects) {
	(&upgradeRequest{admin: c, request: r, tick: c.Ticks, deadline: now.Mono + rollCallTimeout}).Expire(now, fx)
}

// Expire checks which members have responded. It runs on every tick until the upgrade is
// started or refused.
func (x *upgradeRequest) Expire(now step.Time, fx *step.Effects) {
	c, r := x.admin, x.request
	level := c.peers.Supported()
	if c.Meta.Level >= level {
		fx.Reply(r.ID, "", "")
		return
	}
	if why, refused := c.consensus.Refusal(0); refused {
		fx.Reply(r.ID, CodeUpgradeBlocked, why)
		return
	}
	blockers, silent := x.blockers(level)
	switch {
	case len(silent) > 0 && now.Mono < x.deadline && c.Stopping == step.Serving:
		for _, node := range silent {
			c.peers.Send(node, cluster.Hello, nil)
		}
		c.Deadlines.Set(&x.timer, now.Mono+c.Config.Tick, x)
	case len(blockers) > 0:
		if c.peers.Identity.Level >= level {
			blockers = append(blockers, "the upgrade has already started and completes after that, so do not roll back")
		}
		fx.Reply(r.ID, CodeUpgradeBlocked, strings.Join(blockers, "; "))
	case !c.peers.Prepare(level, fx):
		fx.Reply(r.ID, CodeUpgradeBlocked, fmt.Sprintf("node %d is waiting for its next journal file: check its free disk space and try again", c.Config.Node))
	default:
		fx.Reply(r.ID, "", "")
	}
}

// blockers returns one sentence for each node that prevents an upgrade to the given feature
// level, and those of the nodes that have not responded since the request arrived.
func (x *upgradeRequest) blockers(level state.Level) (list []string, silent []uint64) {
	c := x.admin
	if m := c.Meta.Member(c.Config.Node); m == nil || m.Retired {
		return []string{fmt.Sprintf("node %d is not a member of the cluster: ask another node", c.Config.Node)}, nil
	}
	for _, node := range c.consensus.Recipients() {
		switch r := c.peers.ReleaseOf(node); {
		case r.Prepared >= level || node == c.Config.Node:
		case c.Meta.Member(node).Retired:
			list = append(list, fmt.Sprintf("node %d is still being replaced or removed: wait until that is complete", node))
		case !c.peers.HeardAfter(node, x.tick):
			silent = append(silent, node)
			list = append(list, fmt.Sprintf("node %d is not reachable from node %d: start it, or replace it if it is lost", node, c.Config.Node))
		case r.Supported < level:
			list = append(list, fmt.Sprintf("node %d supports only feature level %d: restart it with the new release", node, r.Supported))
		}
	}
	return list, silent
}
