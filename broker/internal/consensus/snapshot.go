package consensus

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/index"
	"pestle/broker/internal/cluster"
	"pestle/broker/internal/codec"
	"pestle/broker/internal/guard"
	"pestle/broker/internal/proposal"
	"pestle/broker/internal/replica"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A follower that needs entries that the leader no longer has in memory receives Raft's
// snapshot message, which carries no state. The follower then requests the missing data
// piece by piece (see incoming.go):
//
//   - The leader sends the state: the channels, the messages that they have finished, and
//     the end of each partition.
//   - Any node sends the messages of a partition, in offset order. The follower keeps the
//     messages that it already has and requests only later ones.
//
// The leader retains its log from the state's index on. If the log outgrows the retention
// limit during the transfer, the leader ends the transfer with a newer state, and the
// follower requests the additional messages. Each round has less to transfer, if the transfer is
// faster than the publishers.
//
// Messages are read when they are requested. A message that all channels have finished
// since the state was taken is therefore left out, and the follower lacks it until it has
// applied the entries up to groupState.whole, which finish it.

const (
	pieceBytes    = 1 << 17  // Maximum bytes of messages in one response, unless a single one is larger, and usual bytes of state.
	pieceMessages = 512      // Maximum number of messages in one response.
	catchUpBytes  = 32 << 20 // Bytes of entries that a leader keeps, beyond LogBytes, for lagging followers that respond.
	maxDoublings  = 6        // Times that the pieces of a state double, up to 8 MiB.
	snapshotTicks = 80       // Ticks without a request from a follower before the state that it was fetching is discarded.
)

// groupState is the complete state of a group after a given entry, without the messages.
// Its journal encoding is: membership (replica.AppendConf) · chain, 8 bytes · whole ·
// State.
type groupState struct {
	conf  replica.Conf
	chain uint64
	whole uint64 // Messages finished during the snapshot transfer are omitted. The finishes are in the log up to this index.
	State []byte // Encoded by state.Metadata.Checkpoint or state.Group.Checkpoint.

	shared [][]byte      // Takes the place of State in the result of stateOf.
	keys   state.Preload // The idempotency keys of an incoming State.
}

func (c *Consensus) stateOf(s *Replica) groupState {
	g := groupState{conf: s.Log.Conf, chain: s.Chain, whole: s.whole}
	if s.ID == 0 {
		g.shared = [][]byte{c.Meta.Checkpoint()}
	} else {
		g.shared = c.Group(s.ID).CheckpointParts()
	}
	return g
}

func (g groupState) record(kind uint8, group uint32, index, term uint64) journal.Record {
	payload := replica.AppendConf([]byte{state.Version}, g.conf)
	payload = codec.AppendUint(binary.LittleEndian.AppendUint64(payload, g.chain), g.whole)
	return journal.Record{Group: group, Kind: kind, Index: index, Term: term, Payload: append(payload, g.State...), Rest: g.shared}
}

// appendRange appends up to n bytes of parts, from the given offset on.
func appendRange(dst []byte, parts [][]byte, from, n int) []byte {
	for _, part := range parts {
		skipped := min(from, len(part))
		taken := min(n, len(part)-skipped)
		dst, from, n = append(dst, part[skipped:skipped+taken]...), from-skipped, n-taken
	}
	return dst
}

// DecodeGroupState decodes the payload of a checkpoint or snapshot record.
func DecodeGroupState(in []byte) (groupState, error) {
	d := state.NewDecoder(in)
	g := groupState{conf: replica.DecodeConf(d), chain: d.Fixed64(), whole: d.Uint()}
	g.State = d.In
	return g, d.Err
}

// laggard is the leader's record of a follower that needs a snapshot, or that has installed
// one and is still catching up. A new leader may need such a follower for its majority
// before it can commit anything.
type laggard struct {
	silent int    // Ticks since the follower's last request.
	index  uint64 // Last entry included in the state being sent; 0 until the follower requests a state.
	term   uint64
	outrun int // Number of states that the log has outgrown. Each doubles the chunks of the next.
	groupState
}

// receiveAskState responds with the next chunk of a snapshot's state. If the log has been
// trimmed past that snapshot, it takes a new one and responds with its first chunk.
func (c *Consensus) receiveAskState(from uint64, group uint32, d *codec.Decoder, fx *step.Effects) error {
	index, have := d.Uint(), d.Uint()
	if d.Err != nil || group >= uint32(len(c.Replicas)) || c.Replicas[group].Lead != c.Config.Node || !c.Replicas[group].Log.Conf.Has(from) {
		return d.Err
	}
	s := c.Replicas[group]
	u := s.laggard(from)
	u.silent = 0
	base, _ := s.Log.Base()
	size := uint64(journal.SizeOf(u.shared))
	complete := have == size
	if u.index == 0 || u.index != index || have > size || complete && u.index < base {
		if complete && u.index == index && index != 0 {
			u.outrun++
			fx.Info("log outgrew its limit while a follower caught up; sending a newer snapshot",
				step.Int("group", s.ID), step.Int("peer", from), step.Int("index", index), step.Int("limit_bytes", c.logLimit(s)))
		}
		u.index, u.term, u.groupState, have = s.Applied, s.appliedTerm, c.stateOf(s), 0
	}
	body := codec.AppendUint(codec.AppendUint(codec.AppendUint(nil, uint64(s.ID)), u.index), u.term)
	body = binary.LittleEndian.AppendUint64(replica.AppendConf(body, u.conf), u.chain)
	body = codec.AppendUint(codec.AppendUint(body, uint64(journal.SizeOf(u.shared))), have)
	chunk := c.pieceBytes() << min(u.outrun, maxDoublings)
	c.Config.Guards.AddIf(guard.PieceBytes, journal.SizeOf(u.shared)-int(have) > chunk)
	length := len(body) + min(chunk, journal.SizeOf(u.shared)-int(have))
	c.peers.SendData(from, s.stateStream(), length, func(dst []byte) []byte {
		return appendRange(append(dst, body...), u.shared, int(have), chunk)
	})
	return nil
}

// logLimit returns the most bytes of entries that a leader keeps for followers that catch up. Every
// round of a transfer repeats the whole state, so there must be room for the entries of that time.
// Uncommitted entries have a limit of their own, and could otherwise take all the room.
func (c *Consensus) logLimit(s *Replica) int64 {
	largest := 0
	//det:orderfree a maximum
	for _, u := range s.laggards {
		if u.outrun > 0 {
			largest = max(largest, journal.SizeOf(u.shared))
		}
	}
	return c.Config.LogBytes + c.catchUpBytes() + int64(largest+s.Group.Uncommitted())
}

func (s *Replica) laggard(node uint64) *laggard {
	if s.laggards == nil {
		s.laggards = map[uint64]*laggard{}
	}
	if s.laggards[node] == nil {
		s.laggards[node] = &laggard{}
	}
	return s.laggards[node]
}

// watchLaggards checks the followers that need a snapshot, on every tick of a leader. It
// stops tracking those that have caught up, are unreachable or were removed, and reports a
// failed snapshot to Raft when a follower stops requesting chunks. Raft then announces the snapshot
// again, which a follower needs if it has missed the announcement or has restarted. Any other ignores it.
func (c *Consensus) watchLaggards(s *Replica, fx *step.Effects) {
	if s.Lead != c.Config.Node {
		return
	}
	//det:orderfree the loop only deletes keys
	for node := range s.laggards {
		if !s.Log.Conf.Has(node) {
			delete(s.laggards, node)
		}
	}
	for _, p := range s.Group.Peers() {
		if !p.Behind {
			if p.Match+closeBehind >= s.Applied || !c.peers.Active(p.Node) {
				delete(s.laggards, p.Node)
			}
			continue
		}
		u := s.laggard(p.Node)
		u.silent++
		if c.isSendingSnapshot(s, p.Node) {
			u.silent = 0
		}
		if u.silent > snapshotTicks {
			delete(s.laggards, p.Node)
		} else if u.silent%(fetchTicks+1) != 0 {
			continue
		}
		fx.Point(step.PointSnapshotLost)
		s.Group.SnapshotFailed(p.Node)
	}
}

// isSendingSnapshot reports whether a part of a group's snapshot waits for the link to a node.
func (c *Consensus) isSendingSnapshot(s *Replica, to uint64) bool {
	return c.peers.IsWaiting(to, s.stateStream()) || c.peers.IsWaiting(to, s.messageStream())
}

func (s *Replica) stateStream() cluster.Stream {
	return cluster.Stream{Kind: cluster.GroupState, Group: s.ID}
}

func (s *Replica) messageStream() cluster.Stream {
	return cluster.Stream{Kind: cluster.Messages, Group: s.ID}
}

// load replaces a group's state with st. It keeps the stored messages that the new state
// needs and discards the rest.
func (c *Consensus) load(s *Replica, st groupState) error {
	if s.ID == 0 {
		m, err := state.LoadMetadata(st.State)
		if err == nil {
			c.Meta, s.Chain = m, st.chain
		}
		return err
	}
	g, err := st.keys.LoadGroup(st.State, c.writer)
	if err != nil {
		return err
	}
	for _, old := range c.Group(s.ID).Partitions {
		p := g.Partition(old.ID)
		p.Unneeded(0, index.End, func(lo, hi uint64) { c.writer.Forget(&old.Messages, lo, hi) })
		if p != nil {
			p.Messages = old.Messages
		}
	}
	c.Groups[s.ID-1], s.Chain, s.whole = g, st.chain, st.whole
	return nil
}

// installSnapshot replaces the group's state with the fetched snapshot, which is now
// durable.
func (c *Consensus) installSnapshot(s *Replica, snap *pb.Snapshot, fx *step.Effects) {
	a := s.Incoming
	s.Incoming = nil
	if err := c.load(s, a.groupState); err != nil {
		panic(fmt.Sprintf("consensus: cannot decode the stored snapshot of group %d: %v", s.ID, err))
	}
	for _, id := range slices.Sorted(maps.Keys(a.Fetched)) {
		c.writer.TakeOver(c.Group(s.ID).Partition(id), &a.Fetched[id].Log)
	}
	c.abandonUncertainProposals(s, fx)
	c.settleForwardedRequests(s, snap.GetMetadata().GetTerm(), fx)
	s.Applied, s.appliedTerm = snap.GetMetadata().GetIndex(), snap.GetMetadata().GetTerm()
	s.Group.Installed(snap)
	fx.Point(step.PointSnapshotInstalled)
	fx.Info("installed snapshot", step.Int("group", s.ID), step.Int("index", s.Applied), step.Int("peer", a.needed.GetFrom()))
	if s.ID == 0 {
		c.SetTick(c.Now)
	} else {
		s.Clock.Follow(c.Now, c.Group(s.ID).LogTime, s.appliedTerm)
	}
	c.above.Replaced(s, fx)
}

// abandonUncertainProposals gives up on submitted proposals that must not be applied twice,
// because the node cannot tell whether the snapshot includes them. These are publishes,
// settings, and creations of topics and channels, which may have been deleted since. Their
// waiters are told that the outcome is unknown, and may retry.
//
// A forwarded proposal that the leader has not acknowledged keeps its sequence number.
// Otherwise the leader would accept no later proposal.
func (c *Consensus) abandonUncertainProposals(s *Replica, fx *step.Effects) {
	for _, p := range slices.Clone(s.Proposed.All) {
		once := p.Kind == state.KindPublish || p.Kind == state.KindTopicCreate || p.Kind == state.KindChannelCreate || p.Kind == state.KindSetting
		if p.Term == 0 {
			continue
		}
		if !once {
			c.repeatIfUnwatched(s, p)
			continue
		}
		if p.Abandoned = true; p.Term != s.lastServing || p.Seq == 0 || p.Accepted {
			s.Proposed.Remove(p.Ticket)
		}
		for _, w := range p.Waiting {
			w.Unknown(hiddenOutcomeText, fx)
		}
		p.Waiting = nil
	}
}

const hiddenOutcomeText = "this node fell behind the cluster and does not know the outcome; the request may have been written"

// settleForwardedRequests handles the other requests that this node has forwarded in the term of a
// snapshot. If the snapshot includes their entries, the node never applies them, and no new term submits
// them again. They are repeated if that is harmless, and otherwise their outcome is unknown.
func (c *Consensus) settleForwardedRequests(s *Replica, term uint64, fx *step.Effects) {
	for _, p := range slices.Clone(s.Proposed.All) {
		if p.Seq == 0 || p.Term != term || len(p.Waiting) == 0 {
			continue
		}
		waiting := p.Waiting
		p.Waiting = nil
		p.Abandoned = true
		if !p.Repeatable {
			for _, w := range waiting {
				w.Unknown(hiddenOutcomeText, fx)
			}
			continue
		}
		again := c.Propose(proposal.Proposal{Group: p.Group, Kind: p.Kind, Payload: p.Payload, Essential: p.Essential, Repeatable: true, Waiting: waiting})
		for _, w := range waiting {
			w.Part().Entry = again
		}
	}
}

// repeatIfUnwatched replaces a forwarded proposal that nobody waits for with a new copy. If
// a snapshot includes the original, this node never applies it, and no timeout would remove
// it. Such proposals open and close partitions and channels, so repeating them is harmless.
func (c *Consensus) repeatIfUnwatched(s *Replica, p *proposal.Proposal) {
	if len(p.Waiting) > 0 || p.Abandoned || p.Seq == 0 || p.Term != s.lastServing || s.ID == 0 && p.Kind != state.KindChannelLeave {
		return
	}
	p.Abandoned = true
	c.Propose(proposal.Proposal{Group: p.Group, Kind: p.Kind, Payload: p.Payload, Essential: p.Essential})
}
