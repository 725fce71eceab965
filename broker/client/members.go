package client

import (
	"fmt"

	"pestle/broker/cluster"
	"pestle/broker/codec"
	"pestle/broker/consensus"
	"pestle/broker/index"
	"pestle/broker/proposal"
	"pestle/broker/state"
	"pestle/broker/step"
	"pestle/broker/storage"
)

// clusterRequest handles an HTTP request that changes the cluster's membership or leaders,
// or reads stored messages.
func (c *Clients) clusterRequest(now step.Time, r *step.Request, fx *step.Effects) {
	if !c.Recovered {
		c.early = append(c.early, r)
		return
	}
	switch r.Kind {
	case step.ReqRead:
		c.readStored(r, fx)
	case step.ReqUpgrade:
		c.upgrade(r, fx)
	case step.ReqTransfer:
		c.transfer(r, fx)
	case step.ReqDrain:
		verb := uint8(state.MemberDrain)
		if r.Undo {
			verb = state.MemberServe
		}
		c.changeMembers(now, r, state.MembersChange{Verb: verb, Node: r.Node}, fx)
	case step.ReqReplace:
		c.changeMembers(now, r, state.MembersChange{Verb: state.MemberReplace, Node: r.Node, NewNode: r.NewNode, Address: r.Address}, fx)
	default:
		panic(fmt.Sprintf("client: unknown request kind %d", r.Kind))
	}
}

// changeMembers validates a membership change and proposes it.
func (c *Clients) changeMembers(now step.Time, r *step.Request, e state.MembersChange, fx *step.Effects) {
	if code, text := c.checkChange(e); code != "" {
		fx.Reply(r.ID, code, text)
		return
	}
	c.startWithProposal(now, &operation{kind: opManage, http: true, request: r.ID}, proposal.Proposal{Kind: state.KindMembers, Payload: e.Encode(), Essential: true}, fx)
}

// checkChange validates a membership change. It returns an error code and message, or empty
// strings if the change is valid.
func (c *Clients) checkChange(e state.MembersChange) (code, text string) {
	old := c.Meta.Member(e.Node)
	switch {
	case old == nil:
		return "UNKNOWN_NODE", fmt.Sprintf("node %d is not a member of the cluster; the known node IDs are %v", e.Node, c.memberIDs())
	case e.Verb != state.MemberReplace:
		return "", ""
	case e.NewNode != 0 && e.Address == "" || len(e.Address) > state.MaxAddress:
		return "INVALID_ADDRESS", fmt.Sprintf("the peer address of node %d must be 1 to %d bytes long", e.NewNode, state.MaxAddress)
	}
	other := c.Meta.Member(e.NewNode)
	if old.Retired && other == nil {
		return "NODE_GONE", fmt.Sprintf("node %d has already been replaced or removed", e.Node)
	}
	if other != nil && !(old.Retired && !other.Retired && other.Address == e.Address) {
		return "NODE_ID_USED", fmt.Sprintf("node ID %d is already taken, and IDs are never reused; choose one that is not in %v", e.NewNode, c.memberIDs())
	}
	return "", ""
}

// memberIDs returns the IDs of the cluster's current and former nodes.
func (c *Clients) memberIDs() (ids []uint64) {
	for _, m := range c.Meta.Members {
		ids = append(ids, m.ID)
	}
	return ids
}

// MembersChanged updates this node after a membership change was applied, and responds to
// the request.
func (c *Clients) MembersChanged(s *consensus.Replica, o consensus.Outcome, fx *step.Effects) {
	c.consensus.SetTick(c.Now)
	if s.Leads {
		c.Reopen() // removing a node may have deleted ephemeral channels
	}
	o.Answer(fx)
}

// transfer starts a leadership transfer to the requested node, for one group or for all
// groups.
func (c *Clients) transfer(r *step.Request, fx *step.Effects) {
	m := c.Meta.Member(r.Node)
	switch {
	case m == nil || m.Retired:
		fx.Reply(r.ID, "UNKNOWN_NODE", fmt.Sprintf("node %d is not a member of the cluster; the known node IDs are %v", r.Node, c.memberIDs()))
		return
	case r.Group != step.AllGroups && r.Group >= uint32(len(c.consensus.Replicas)):
		fx.Reply(r.ID, "UNKNOWN_GROUP", fmt.Sprintf("group %d does not exist; the highest group is %d", r.Group, len(c.consensus.Replicas)-1))
		return
	}
	for _, s := range c.consensus.Replicas {
		switch {
		case r.Group != step.AllGroups && r.Group != s.ID || s.Lead == r.Node:
		case s.Leads:
			fx.Point(step.PointLeadMoved)
			s.Group.Transfer(r.Node)
		case s.Lead != 0:
			c.peers.Send(s.Lead, cluster.Transfer, codec.AppendUint(codec.AppendUint(nil, uint64(s.ID)), r.Node))
		case r.Group != step.AllGroups:
			fx.Reply(r.ID, "NO_LEADER", fmt.Sprintf("group %d has no leader, so its leadership cannot be transferred", s.ID))
			return
		}
	}
	fx.Reply(r.ID, "", "")
}

const (
	maxRead      = 64      // most messages that one read request returns
	maxReadBytes = 1 << 20 // most bytes that one read request returns, unless a single message is larger
)

// readStored responds with a topic's stored messages, starting at the requested offset.
func (c *Clients) readStored(r *step.Request, fx *step.Effects) {
	t := c.Meta.ByName[r.Topic]
	if t == nil || c.PartitionOf(t) == nil {
		fx.Reply(r.ID, "TOPIC_NOT_FOUND", "there is no topic "+r.Topic)
		return
	}
	f := &storage.Fetch{
		Group: t.Group, Partition: t.Partition, From: r.Offset, UpTo: index.End,
		Most: min(max(r.Count, 1), maxRead), Bytes: maxReadBytes, Intact: true,
	}
	f.Done = func(fx *step.Effects) { answerRead(r.ID, f, fx) }
	c.writer.Fetch(f, fx)
}

// answerRead responds to a read request with the messages that could be read.
func answerRead(id step.RequestID, f *storage.Fetch, fx *step.Effects) {
	if len(f.Items) == 0 && f.UpTo != index.End { // an empty response would look like the end of the topic
		fx.Reply(id, "INTERNAL_ERROR", fmt.Sprintf("the index of message %d cannot be read: see the broker's log", f.UpTo))
		return
	}
	reply := &step.Reply{Read: []step.StoredMessage{}}
	for _, x := range f.Items {
		if x.Content != nil {
			reply.Read = append(reply.Read, step.StoredMessage{Offset: x.Offset, Log: x.LogTime, Body: state.BodyOf(x.Content, x.Sum)})
		}
	}
	fx.Add(step.Effect{Kind: step.FxReply, Request: id, Reply: reply})
}
