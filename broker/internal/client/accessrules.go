package client

import (
	"fmt"

	"pestle/broker/internal/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// confirmTimeout is how long a request for the access rules waits for a node that is alive to
// apply them.
const confirmTimeout = 3000 * step.Millisecond

// accessRequest is a request to change the cluster's access rules, or to find out which nodes
// have them. It responds once every other node has confirmed the rules, so that a revoked token
// no longer works anywhere, or else names the nodes that have not.
type accessRequest struct {
	admin   *admin
	request *step.Request
	change  state.AccessChange

	revision uint64 // the revision that the nodes must have
	tick     uint64 // tick in which the wait for them began
	deadline int64
	timer    step.Deadline
}

// requestAccess handles a ReqAccess or ReqChangeAccess. It first waits for a no-op entry, so that
// it sees whatever was just done through another node.
func (c *admin) requestAccess(now step.Time, r *step.Request, fx *step.Effects) {
	if !c.Recovered {
		c.early = append(c.early, r)
		return
	}
	x := &accessRequest{admin: c, request: r}
	c.ops.proposeAll(now, []proposal.Proposal{barrier(0)}, x.caughtUp, fx)
}

func (x *accessRequest) caughtUp(code, text string, fx *step.Effects) {
	switch c := x.admin; {
	case x.request.Kind == step.ReqAccess: // without a majority, it describes this node's rules
		x.awaitNodes(fx)
	case code != "":
		fx.Reply(x.request.ID, code, text)
	default:
		c.whenLevelKnown(c.Now, state.Level3, x.propose, fx)
	}
}

func (x *accessRequest) propose(now step.Time, fx *step.Effects) {
	c, r := x.admin, x.request
	if !c.requireLevel(r, state.Level3, "an access rule in the cluster", fx) {
		return
	}
	var err error
	if x.change, err = state.DecodeAccessChange(r.Value); err != nil {
		fx.Reply(r.ID, "INVALID_RULE", err.Error())
		return
	}
	switch old, exists := c.Meta.Access.Find(x.change.Rule); {
	case x.change.Remove && !exists:
		fx.Reply(r.ID, step.CodeRuleNotFound, "the cluster has no "+describeRule(x.change.Rule)+"; pestle token list shows the names")
	case !x.change.Remove && old == x.change.Rule: // the request is a retry
		x.awaitNodes(fx)
	case x.change.Remove || !x.refuseAddition(fx):
		// The entry may use the reserved disk space, because a revocation cannot wait.
		c.ops.proposeAll(now, []proposal.Proposal{{Kind: state.KindAccess, Payload: r.Value, Essential: true}}, x.committed, fx)
	}
}

func describeRule(r state.AccessRule) string {
	if r.Certificate {
		return fmt.Sprintf("rule for the certificate %q", r.Name)
	}
	return "token named " + r.Name
}

// refuseAddition refuses the request if its rule cannot be added, and reports whether it did.
func (x *accessRequest) refuseAddition(fx *step.Effects) bool {
	switch id := x.request.ID; x.admin.Meta.Access.Obstacle(x.change.Rule) {
	case state.NameUsed:
		fx.Reply(id, "NAME_USED", "the cluster already has a "+describeRule(x.change.Rule)+"; choose another name, or revoke it first")
	case state.HashUsed:
		fx.Reply(id, "TOKEN_USED", "the cluster already has this token under another name; create a separate token")
	case state.RulesFull:
		fx.Reply(id, "RULES_TOO_BIG", fmt.Sprintf("the cluster's access rules would exceed %d bytes; revoke those that have expired or are not in use", state.MaxAccessRules))
	default:
		return false
	}
	return true
}

func (x *accessRequest) committed(code, text string, fx *step.Effects) {
	switch stored, _ := x.admin.Meta.Access.Find(x.change.Rule); {
	case code != "":
		fx.Reply(x.request.ID, code, text)
	case x.change.Remove || stored == x.change.Rule:
		x.awaitNodes(fx)
	case !x.refuseAddition(fx):
		fx.Reply(x.request.ID, "CONFLICT", "a concurrent request changed the access rules; try again")
	}
}

func (x *accessRequest) awaitNodes(fx *step.Effects) {
	c := x.admin
	x.revision, x.tick, x.deadline = c.Meta.Access.Revision, c.Ticks, c.Now.Mono+confirmTimeout
	x.Expire(c.Now, fx)
}

// Expire responds if no node is worth waiting for. Otherwise it asks those nodes again, and
// checks after a tick.
func (x *accessRequest) Expire(now step.Time, fx *step.Effects) {
	c, status, waiting := x.admin, &step.AccessStatus{}, false
	for _, node := range c.consensus.Recipients() {
		switch report := c.peers.AccessOf(node); {
		case node == c.Config.Node || c.Meta.Level < state.Level3:
		case report.Tick <= x.tick || report.Revision < x.revision:
			status.Unconfirmed = append(status.Unconfirmed, node)
			if c.peers.Reachable(node) {
				c.peers.AskForAccess(node)
				waiting = true
			}
		case !report.Enforced:
			status.Unprotected = append(status.Unprotected, node)
		}
	}
	if waiting && now.Mono < x.deadline && c.Stopping == step.Serving {
		c.Deadlines.Set(&x.timer, now.Mono+c.Config.Tick, x)
		return
	}
	fx.Add(step.Effect{Kind: step.FxReply, Request: x.request.ID, Reply: &step.Reply{Access: status}})
}
