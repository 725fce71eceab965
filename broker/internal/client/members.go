package client

import (
	"cmp"
	"fmt"

	"pestle/broker/index"
	"pestle/broker/internal/cluster"
	"pestle/broker/internal/codec"
	"pestle/broker/internal/consensus"
	"pestle/broker/internal/guard"
	"pestle/broker/internal/proposal"
	"pestle/broker/internal/storage"
	"pestle/broker/nsq"
	"pestle/broker/state"
	"pestle/broker/step"
)

// clusterRequest handles an HTTP request that changes the cluster's membership or leaders,
// or reads stored messages.
func (c *admin) clusterRequest(now step.Time, r *step.Request, fx *step.Effects) {
	if !c.Recovered {
		c.early = append(c.early, r)
		return
	}
	switch r.Kind {
	case step.ReqRead:
		c.readStored(r, fx)
	case step.ReqUpgrade:
		c.upgrade(now, r, fx)
	case step.ReqTransfer:
		c.transfer(r, fx)
	case step.ReqDrain:
		verb := uint8(state.MemberDrain)
		if r.Undo {
			verb = state.MemberServe
		}
		c.changeMembers(now, r, state.MembersChange{Verb: verb, Node: r.Node}, fx)
	case step.ReqReplace:
		c.whenLevelKnown(now, state.Level3, func(now step.Time, fx *step.Effects) { c.replace(now, r, fx) }, fx)
	case step.ReqAdd:
		c.whenLevelKnown(now, state.Level2, func(now step.Time, fx *step.Effects) { c.add(now, r, fx) }, fx)
	case step.ReqRemove:
		c.remove(now, r, fx)
	default:
		panic(fmt.Sprintf("client: unknown request kind %d", r.Kind))
	}
}

// changeMembers validates a membership change and proposes it.
func (c *admin) changeMembers(now step.Time, r *step.Request, e state.MembersChange, fx *step.Effects) {
	if code, text := c.checkChange(e); code != "" {
		fx.Reply(r.ID, code, text)
		return
	}
	p := proposal.Proposal{Kind: state.KindMembers, Payload: e.Encode(), Essential: true}
	if e.Verb != state.MemberReplace || c.Meta.Member(e.Node).Retired {
		c.proposeChange(now, r, p, fx)
		return
	}
	if e.NewNode == 0 && c.Meta.Level >= state.Level2 {
		p.Kind, p.Payload = state.KindMembership, state.Membership{Verb: state.MembershipRemove, Node: e.Node}.Encode()
	}
	if e.NewNode != 0 && c.Meta.Level >= state.Level3 {
		p.Kind, p.Payload = state.KindMembership, state.Membership{Verb: state.MembershipReplace, Node: e.NewNode, Address: e.Address, Old: e.Node}.Encode()
	}
	c.proposeRemoval(now, r, p, fx)
}

// proposeChange proposes a membership entry and responds to r when the entry is applied.
func (c *admin) proposeChange(now step.Time, r *step.Request, p proposal.Proposal, fx *step.Effects) {
	c.ops.startWithProposal(now, &operation{kind: opManage, http: true, request: r.ID}, p, fx)
}

// add handles a request to add a node. Repeating the request is harmless.
func (c *admin) add(now step.Time, r *step.Request, fx *step.Effects) {
	if m := c.Meta.Member(r.Node); m != nil && !m.Retired && (m.Address == r.Address || c.peers.AddressOf(r.Node) == r.Address) {
		fx.Reply(r.ID, "", "")
	} else if code, text := c.checkAdd(r.Node, r.Address); code != "" {
		fx.Reply(r.ID, code, text)
	} else if c.requireLevel(r, state.Level2, "adding a node", fx) {
		e := state.Membership{Verb: state.MembershipAdd, Node: r.Node, Address: r.Address}
		c.proposeChange(now, r, proposal.Proposal{Kind: state.KindMembership, Payload: e.Encode(), Essential: true}, fx)
	}
}

// checkAdd validates a new node. It returns an error code and message, or empty strings if
// the node can be added.
func (c *admin) checkAdd(node uint64, address string) (code, text string) {
	switch m := c.Meta.Member(node); {
	case len(c.Meta.Members) == 0:
		return "NOT_A_MEMBER", notAMemberText
	case node == 0:
		return "INVALID_ARG_NODE", "node IDs start at 1"
	case address == "" || len(address) > state.MaxAddress:
		return "INVALID_ADDRESS", fmt.Sprintf("the peer address of node %d must be 1 to %d bytes long", node, state.MaxAddress)
	case m != nil && m.Retired:
		return "NODE_ID_USED", c.idTakenText(node)
	case m != nil:
		return "NODE_ID_USED", fmt.Sprintf("node %d is already a member, with the address %q; a new node needs another ID, and a member moves by restarting with its new address in --cluster", node, c.peers.AddressOf(node))
	case !c.peers.Listens():
		return "NO_PEER_ADDRESS", fmt.Sprintf("node %d does not listen for other nodes; restart it with --cluster %[1]d=HOST:PORT, the address at which they will reach it", c.Config.Node)
	}
	for _, m := range c.Meta.Members {
		if !m.Retired && c.peers.AddressOf(m.ID) == address {
			return "ADDRESS_USED", fmt.Sprintf("node %d has the address %s; to put a new node in its place, run pestle cluster replace", m.ID, address)
		}
	}
	return "", ""
}

const notAMemberText = "this node has not joined a cluster yet; send the request to a member"

func (c *admin) idTakenText(node uint64) string {
	return fmt.Sprintf("node ID %d is already taken, and IDs are never reused; choose one that is not in %v", node, c.memberIDs())
}

// remove handles a request to remove a node. Repeating the request is harmless.
func (c *admin) remove(now step.Time, r *step.Request, fx *step.Effects) {
	if m := c.Meta.Member(r.Node); m != nil && m.Retired || r.Node == c.Config.Node && c.consensus.HasLeft() {
		fx.Reply(r.ID, "", "")
		return
	}
	if old := c.runningPredecessor(r.Node); old != 0 {
		fx.Reply(r.ID, codeReplacing, fmt.Sprintf("node %d replaces the running node %d, which was removed when that replacement began, because the cluster was below feature level 3; "+
			"start node %[1]d, or put another node in its place with pestle cluster replace; to do without both nodes, run pestle cluster replace %[1]d --remove", r.Node, old))
		return
	}
	c.changeMembers(now, r, state.MembersChange{Verb: state.MemberReplace, Node: r.Node}, fx)
}

// checkChange validates a membership change. It returns an error code and message, or empty
// strings if the change is valid.
func (c *admin) checkChange(e state.MembersChange) (code, text string) {
	old := c.Meta.Member(e.Node)
	switch {
	case len(c.Meta.Members) == 0:
		return "UNKNOWN_NODE", notAMemberText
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
		return "NODE_ID_USED", c.idTakenText(e.NewNode)
	}
	if e.NewNode != 0 && !c.peers.Listens() {
		return c.checkAdd(e.NewNode, e.Address)
	}
	for _, m := range c.Meta.Members {
		if other == nil && e.NewNode != 0 && m.ID != e.Node && !m.Retired && c.peers.AddressOf(m.ID) == e.Address && c.peers.Reachable(m.ID) {
			return "ADDRESS_USED", fmt.Sprintf("node %d is running at %s; give the address of the new node %d", m.ID, e.Address, e.NewNode)
		}
	}
	return "", ""
}

// memberIDs returns the IDs of the cluster's current and former nodes.
func (c *admin) memberIDs() (ids []uint64) {
	for _, m := range c.Meta.Members {
		ids = append(ids, m.ID)
	}
	return ids
}

// MembersChanged updates this node after a membership change was applied, and responds to
// the request.
func (c *admin) MembersChanged(s *consensus.Replica, o consensus.Outcome, fx *step.Effects) {
	c.consensus.SetTick(c.Now)
	if s.Leads {
		c.Reopen() // removing a node may have deleted ephemeral channels
	}
	if code, text := c.lostRace(o); code != "" {
		for _, w := range o.Waiting {
			if op, ok := w.(*operation); ok {
				c.ops.deny(op, code, text, fx)
			}
		}
		return
	}
	o.Answer(fx)
}

// lostRace returns an error code and message if an applied Membership entry had no effect
// because a conflicting change was committed first.
func (c *admin) lostRace(o consensus.Outcome) (code, text string) {
	e, err := state.DecodeMembership(o.Payload)
	m := c.Meta.Member(e.Node)
	switch {
	case o.Kind != state.KindMembership || err != nil:
	case e.Verb == state.MembershipReplace && (m == nil || m.Retired || m.Added || m.Address != e.Address):
		return "CONFLICT", fmt.Sprintf("another change of node %d or %d came first; see pestle cluster status", e.Old, e.Node)
	case m == nil:
	case e.Verb == state.MembershipRemove && !m.Retired:
		return codeLastNode, lastNodeText(e.Node)
	case e.Verb == state.MembershipAdd && (m.Retired || m.Address != e.Address):
		return "NODE_ID_USED", c.idTakenText(e.Node)
	case e.Verb == state.MembershipCancel && !m.Retired:
		return "NODE_GONE", replacedText(e.Old)
	}
	return "", ""
}

// transfer starts a leadership transfer to the requested node, for one group or for all
// groups.
func (c *admin) transfer(r *step.Request, fx *step.Effects) {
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
func (c *admin) readStored(r *step.Request, fx *step.Effects) {
	t := c.Meta.ByName[r.Topic]
	if t == nil || c.PartitionOf(t) == nil {
		fx.Reply(r.ID, "TOPIC_NOT_FOUND", "there is no topic "+r.Topic)
		return
	}
	number := 0
	if r.Partition != nil {
		number = *r.Partition
	}
	if number < 0 || number >= t.Width() {
		fx.Reply(r.ID, CodePartitionNotFound, noPartition(t.Name, number, t.Width()))
		return
	}
	f := &storage.Fetch{
		Group: t.At(number).Group, Partition: t.At(number).Partition, From: r.Offset, UpTo: index.End,
		Most: min(max(r.Count, 1), maxRead), Bytes: uint64(cmp.Or(c.Config.Thresholds.MaxReadBytes, maxReadBytes)), Intact: true,
		BytesGuard: guard.MaxReadBytes,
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
			m := state.Open(x.Content, x.Sum)
			reply.Read = append(reply.Read, step.StoredMessage{
				ID: nsq.ID(uint64(f.Partition)*state.MaxOffset + x.Offset).String(), Offset: x.Offset,
				Log: x.LogTime, Body: m.Body, Key: m.Key, Headers: m.Headers,
			})
		}
	}
	fx.Add(step.Effect{Kind: step.FxReply, Request: id, Reply: reply})
}
