package consensus

import (
	"bytes"
	"encoding/binary"
	"fmt"

	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/internal/cluster"
	"pestle/broker/internal/codec"
	"pestle/broker/internal/proposal"
	"pestle/broker/internal/replica"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Receive handles a frame from another node. It keeps no reference to data.
func (c *Consensus) Receive(now step.Time, data []byte, fx *step.Effects) {
	if !c.Recovered || c.Quarantine != "" {
		return
	}
	from, items := c.peers.Receive(data, fx)
	if c.Quarantine != "" {
		c.standDown(fx)
		return
	}
	if from != 0 && c.Retired(from) && !c.mayForgetBeingAlone() {
		c.peers.Send(from, cluster.Retired, nil)
		return
	}
	d := codec.Decoder{In: items}
	for len(d.In) > 0 && c.Quarantine == "" {
		kind := d.Byte()
		body := d.Bytes()
		err := d.Err
		switch {
		case err != nil:
		case kind == cluster.Piece || kind == cluster.Mark || kind == cluster.Receipt:
			err = c.receiveLinkItem(now, from, kind, body, fx)
		case !copiesWhatItKeeps(kind):
			err = c.receiveItem(now, from, kind, bytes.Clone(body), fx)
		default:
			err = c.receiveItem(now, from, kind, body, fx)
		}
		if err != nil {
			fx.Warn("dropped an invalid item from a peer", step.Int("peer", from), step.Int("kind", kind), step.Err(err))
			return
		}
	}
}

// receiveLinkItem passes an item to the link, and handles the data item that it may complete.
func (c *Consensus) receiveLinkItem(now step.Time, from uint64, kind byte, body []byte, fx *step.Effects) error {
	wholeKind, whole, err := c.peers.ReadLinkItem(from, kind, body)
	if wholeKind == 0 {
		return err
	}
	if copiesWhatItKeeps(wholeKind) {
		defer c.Spares.Put(whole)
	}
	return c.receiveItem(now, from, wholeKind, whole, fx)
}

// copiesWhatItKeeps reports whether the handler of an item may read it in the frame's buffer.
// These items carry the steady traffic. Every other handler gets a copy.
func copiesWhatItKeeps(kind byte) bool {
	return kind == cluster.Raft || kind == cluster.Forward || kind == cluster.Relay
}

// Retired reports whether a node was replaced and no group needs it any more. This requires
// every group's membership to match the metadata: in a group where this node lags, the
// retired node may have been added without this node knowing yet.
func (c *Consensus) Retired(node uint64) bool {
	if m := c.Meta.Member(node); m == nil || !m.Retired || uint32(len(c.Replicas)) <= c.Meta.Groups {
		return false
	}
	for _, s := range c.Replicas {
		for _, m := range c.Meta.Members {
			if m.Retired == s.Log.Conf.Has(m.ID) {
				return false
			}
		}
	}
	return true
}

func (c *Consensus) receiveItem(now step.Time, from uint64, kind byte, body []byte, fx *step.Effects) error {
	if kind == cluster.Hello {
		c.peers.ReadVersion(from, body)
		c.peers.Send(from, cluster.Welcome, nil)
		return nil
	}
	if kind == cluster.Retired {
		c.leave(fmt.Sprintf(", according to node %d", from), fx)
		return nil
	}
	if kind == cluster.Welcome || !c.peers.Identity.Born {
		return nil
	}
	if kind == cluster.AskProgress || kind == cluster.Progress {
		return c.receiveSurvey(from, kind, body)
	}
	if kind == cluster.Answers || kind == cluster.Answered {
		return c.above.ReceiveAnswers(now, from, kind, body, fx)
	}
	d := codec.Decoder{In: body}
	group := d.Uint32()
	if d.Err == nil && group > state.MaxGroups {
		d.Fail(fmt.Errorf("there is no group %d", group))
	}
	if d.Err != nil {
		return d.Err
	}
	switch kind {
	case cluster.Raft:
		ns := d.Int()
		if d.Err != nil {
			return d.Err
		}
		return c.receiveRaft(from, group, ns, d.In, fx)
	case cluster.Forward:
		return c.receiveForward(from, group, &d, fx)
	case cluster.Taken, cluster.Refused:
		c.receiveTaken(kind, group, &d, fx)
	case cluster.Fetch:
		return c.receiveFetch(from, group, &d, fx)
	case cluster.Messages:
		return c.receiveMessages(from, group, &d, fx)
	case cluster.AskState:
		return c.receiveAskState(from, group, &d, fx)
	case cluster.GroupState:
		return c.receiveState(from, group, &d, fx)
	case cluster.Relay:
		return c.above.Relayed(now, from, group, d.In, fx)
	case cluster.Access:
		c.peers.ReadAccess(from, &d)
	case cluster.Transfer:
		if s, to := c.Replica(group), d.Uint(); d.Err == nil && s.Leads {
			s.Group.Transfer(to)
		}
	default:
		return fmt.Errorf("unknown item kind")
	}
	return d.Err
}

func (c *Consensus) sendRaft(s *Replica, m *pb.Message, fx *step.Effects) {
	switch m.GetType() {
	case pb.MsgVoteResp:
		if !m.GetReject() {
			s.GaveTerm, s.Gave = m.GetTerm(), m.GetTo()
			fx.Point(step.PointVoteGranted)
		}
	case pb.MsgPreVote:
		if c.abstains(s) {
			return
		}
		fx.Point(step.PointPreVoteAsked)
	case pb.MsgVote:
		fx.Point(step.PointVoteAsked)
	case pb.MsgSnap:
		fx.Point(step.PointSnapshotSent)
	case pb.MsgAppResp:
		if m.GetReject() {
			fx.Point(step.PointAppendRejected)
		}
	case pb.MsgTimeoutNow:
		fx.Point(step.PointTimeoutNow)
	}
	ns := int64(0)
	switch {
	case m.GetType() == pb.MsgHeartbeat:
		ns = s.Clock.At(c.Now)
	case m.GetType() == pb.MsgAppResp && s.appendArrivedAt != 0:
		ns, s.appendArrivedAt = c.Now.Mono-s.appendArrivedAt, 0
	}
	if m.GetType() == pb.MsgApp {
		c.sendAppend(s, m)
		return
	}
	c.peers.Compose(m.GetTo(), cluster.Raft, raftMessageBytes, func(dst []byte) []byte { return s.encodeRaft(dst, m, ns) })
}

func (c *Consensus) receiveRaft(from uint64, group uint32, ns int64, body []byte, fx *step.Effects) error {
	m, err := replica.DecodeMessage(body)
	if err != nil {
		return err
	}
	if m.GetFrom() != from || m.GetTo() != c.Config.Node {
		return fmt.Errorf("a Raft message from node %d to node %d arrived in a frame from node %d", m.GetFrom(), m.GetTo(), from)
	}
	if group >= uint32(len(c.Replicas)) && group > c.Meta.Groups && c.Meta.Groups != 0 {
		return fmt.Errorf("there is no group %d", group)
	}
	s := c.Replica(group)
	if s.Group == nil {
		c.join(s)
	}
	switch m.GetType() {
	case pb.MsgSnap:
		c.snapshotNeeded(s, m, fx)
		return nil
	case pb.MsgApp:
		s.commits.latest = m.GetCommit()
		c.receiveAppend(s, m, fx)
		return nil
	case pb.MsgTimeoutNow:
		if c.Now.Mono < c.resumedAt+replica.ElectionTicks*c.Config.Tick && c.resumedAt != 0 {
			return nil // This node just resumed from a pause, so the leadership transfer is probably stale and would cause a needless election.
		}
		if c.Stopping != step.Serving {
			return nil // The node would be elected just as it exits.
		}
	case pb.MsgVote, pb.MsgPreVote:
		if term, ok := s.Log.Term(s.Log.Last()); ok && m.GetLogTerm() < term && m.GetIndex() > s.Log.Last() {
			fx.Point(step.PointLongerLogLoses)
		}
		s.deferToSurvivor(m)
	}
	s.probe.Answered(c.Now, m, ns, fx)
	s.Group.Step(m)
	if m.GetType() == pb.MsgHeartbeat && group != 0 && s.Group.Status().Lead == from {
		s.hearClock(c.Now, m, max(ns, c.Group(group).LogTime)) // The heartbeat may have been delayed.
	}
	if m.GetType() == pb.MsgHeartbeat {
		c.confirmSnapshotAgain(s, m, fx)
	}
	return nil
}

// hearClock sets a follower's clock to the reading in a heartbeat of its leader.
//
// Until a leader has committed an entry of its term, it may still apply an earlier leader's entries, which
// can set its clock back. Such a reading counts for the previous term, so that the leader's first
// timestamp replaces it. This node would otherwise lead with a clock that is ahead of that timestamp.
func (s *Replica) hearClock(now step.Time, heartbeat *pb.Message, log int64) {
	term := heartbeat.GetTerm()
	if committed, _ := s.Log.Term(heartbeat.GetCommit()); committed != term {
		term--
	}
	s.Clock.HearInTerm(now, log, term)
}

// forwardStream returns the stream of the proposals that this node forwards to a group's leader.
func (s *Replica) forwardStream() cluster.Stream {
	return cluster.Stream{Kind: cluster.Forward, Group: s.ID}
}

func (c *Consensus) sendForward(s *Replica, p *proposal.Proposal) {
	c.peers.SendData(s.Lead, s.forwardStream(), 64+len(p.Payload), func(dst []byte) []byte {
		dst = codec.AppendUint(codec.AppendUint(codec.AppendUint(dst, uint64(s.ID)), p.Term), p.Seq)
		dst = binary.LittleEndian.AppendUint64(codec.AppendUint(dst, s.Proposed.Known), c.Config.Salt)
		dst = append(codec.AppendUint(dst, p.Ticket), p.Kind, byte(codec.Bit(p.Essential)))
		return append(dst, p.Payload...)
	})
}

func (c *Consensus) receiveForward(from uint64, group uint32, d *codec.Decoder, fx *step.Effects) error {
	f := forward{term: d.Uint(), seq: d.Uint(), known: d.Uint(), from: stream{from, d.Fixed64()}}
	f.Proposal = proposal.Proposal{Group: group, Ticket: d.Uint(), Kind: d.Byte(), Essential: d.Byte() != 0}
	if d.Err != nil {
		return d.Err
	}
	f.Payload = d.In
	c.handleForward(&f, fx)
	return nil
}
