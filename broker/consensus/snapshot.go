package consensus

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/cluster"
	"pestle/broker/codec"
	"pestle/broker/index"
	"pestle/broker/journal"
	"pestle/broker/replica"
	"pestle/broker/state"
	"pestle/broker/step"
)

// A node that lacks more than the leader keeps in memory is told so by raft's
// snapshot message, which has no state in it. The node then asks for what it
// lacks, piece by piece (incoming.go), and the others answer:
//
//   - the leader with the state: channels, what they have finished, where each
//     partition ends;
//   - any node with messages of a partition, in the order of their offsets. What
//     the node has from before it keeps, so only those behind are asked for.
//
// The leader keeps its log from the state on. When more was written meanwhile
// than it keeps for that, it makes a new state at the end, and the node asks for
// the messages behind those that it has got: each round has less to bring.
//
// Messages come as they are when they are asked for. Those that all channels
// have finished since the state are not among them, and the entries that say so
// follow the state: up to whole, such a message is missing here.

const (
	pieceBytes    = 1 << 17  // of a state or of messages that are sent at once, but for one larger message
	pieceMessages = 512      // sent at once
	catchUpBytes  = 32 << 20 // entries that a leader keeps for nodes that catch up, beside LogBytes
	snapshotTicks = 80       // a node that needs a snapshot and asks for nothing for so long has to be told again
)

// groupState is the whole state of a group after some entry, without its
// messages. In the journal it is: the members (replica.AppendConf) · chain, 8
// bytes · whole · the state.
type groupState struct {
	conf  replica.Conf
	chain uint64
	whole uint64 // index of the entry up to which messages may be missing that were finished meanwhile
	State []byte // see metadata.checkpoint and Group.checkpoint
}

func (c *Consensus) stateOf(s *Replica) groupState {
	g := groupState{conf: s.Log.Conf, chain: s.Chain, whole: s.whole}
	if s.ID == 0 {
		g.State = c.Meta.Checkpoint()
	} else {
		g.State = c.Group(s.ID).Checkpoint()
	}
	return g
}

func (g groupState) record(kind uint8, group uint32, index, term uint64) journal.Record {
	payload := replica.AppendConf([]byte{state.Version}, g.conf)
	payload = codec.AppendUint(binary.LittleEndian.AppendUint64(payload, g.chain), g.whole)
	return journal.Record{Group: group, Kind: kind, Index: index, Term: term, Payload: append(payload, g.State...)}
}

// DecodeGroupState reads a checkpoint or a snapshot from its record.
func DecodeGroupState(in []byte) (groupState, error) {
	d := state.NewDecoder(in)
	g := groupState{conf: replica.DecodeConf(d), chain: d.Fixed64(), whole: d.Uint()}
	g.State = d.In
	return g, d.Err
}

// laggard is a node that needs a snapshot of a group that this node leads, or that
// has it and lacks what came since. A new leader may need one for its majority
// before it can do anything else.
type laggard struct {
	silent int    // ticks since it asked for something
	index  uint64 // of the entry that the state goes up to; 0: it has not asked for one
	term   uint64
	groupState
}

// receiveAskState answers with the next piece of a group's state, or with the first
// one of a new state when the log does not go on where the old one ends.
func (c *Consensus) receiveAskState(from uint64, group uint32, d *codec.Decoder, fx *step.Effects) error {
	index, have := d.Uint(), d.Uint()
	if d.Err != nil || group >= uint32(len(c.Replicas)) || c.Replicas[group].Lead != c.Config.Node || !c.Replicas[group].Log.Conf.Has(from) {
		return d.Err
	}
	s := c.Replicas[group]
	u := s.laggard(from)
	u.silent = 0
	base, _ := s.Log.Base()
	complete := have == uint64(len(u.State))
	if u.index == 0 || u.index != index || have > uint64(len(u.State)) || complete && u.index < base {
		if complete && u.index == index && index != 0 {
			fx.Log(step.Info, "group %d: node %d catches up and needs what was written since entry %d once more: it is more than %d MiB", s.ID, from, index, (c.Config.LogBytes+catchUpBytes)>>20)
		}
		u.index, u.term, u.groupState, have = s.Applied, s.appliedTerm, c.stateOf(s), 0
	}
	piece := u.State[have:]
	piece = piece[:min(len(piece), pieceBytes)]
	body := codec.AppendUint(codec.AppendUint(codec.AppendUint(nil, uint64(s.ID)), u.index), u.term)
	body = binary.LittleEndian.AppendUint64(replica.AppendConf(body, u.conf), u.chain)
	body = codec.AppendUint(codec.AppendUint(body, uint64(len(u.State))), have)
	c.peers.Send(from, cluster.GroupState, append(body, piece...))
	return nil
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

// watchLaggards looks after the nodes that catch up.
func (c *Consensus) watchLaggards(s *Replica, fx *step.Effects) {
	if s.Lead != c.Config.Node {
		return
	}
	for _, p := range s.Group.Peers() {
		if !p.Behind {
			if p.Match+closeBehind >= s.Applied || !c.peers.Active(p.Node) {
				delete(s.laggards, p.Node)
			}
			continue
		}
		if u := s.laggard(p.Node); u.silent < snapshotTicks {
			u.silent++
			continue
		}
		delete(s.laggards, p.Node)
		fx.Point(step.PointSnapshotLost)
		s.Group.SnapshotFailed(p.Node)
	}
}

// load makes a state that of a group. Of the messages that the node has those
// stay that the state needs.
func (c *Consensus) load(s *Replica, st groupState) error {
	if s.ID == 0 {
		m, err := state.LoadMetadata(st.State)
		if err == nil {
			c.Meta, s.Chain = m, st.chain
		}
		return err
	}
	g, err := state.LoadGroup(st.State, c.writer)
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

// installed lets the state of a snapshot take the place of the node's own, now
// that it is durable.
func (c *Consensus) installed(s *Replica, snap *pb.Snapshot, fx *step.Effects) {
	a := s.Incoming
	s.Incoming = nil
	if err := c.load(s, a.groupState); err != nil {
		panic(fmt.Sprintf("consensus: a snapshot of group %d that was written down cannot be read: %v", s.ID, err))
	}
	for _, id := range slices.Sorted(maps.Keys(a.Fetched)) {
		c.writer.TakeOver(c.Group(s.ID).Partition(id), &a.Fetched[id].Log)
	}
	c.loseSight(s, fx)
	s.Applied, s.appliedTerm = snap.GetMetadata().GetIndex(), snap.GetMetadata().GetTerm()
	s.Group.Installed(snap)
	fx.Point(step.PointSnapshotInstalled)
	fx.Log(step.Info, "group %d: goes on behind entry %d, from a snapshot of node %d", s.ID, s.Applied, a.needed.GetFrom())
	if s.ID == 0 {
		c.SetTick(c.Now)
	} else {
		s.Clock.Follow(c.Now, c.Group(s.ID).LogTime, s.appliedTerm)
	}
	c.above.Replaced(s, fx)
}

// loseSight gives up on what was handed in and must not come twice: whether the snapshot
// holds it cannot be seen. Nor must a topic that was made and deleted since; who still
// wants it asks anew. What the leader has not taken yet keeps its number, or it would take
// nothing behind it.
func (c *Consensus) loseSight(s *Replica, fx *step.Effects) {
	for _, p := range slices.Clone(s.Proposed.All) {
		once := p.Kind == state.KindPublish || p.Kind == state.KindTopicCreate || p.Kind == state.KindChannelCreate
		if p.Term == 0 || !once {
			continue
		}
		if p.Abandoned = true; p.Term != s.last || p.Seq == 0 || p.Accepted {
			s.Proposed.Remove(p.Ticket)
		}
		for _, w := range p.Waiting {
			w.Unknown("this node was behind and cannot tell: it may have been written", fx)
		}
		p.Waiting = nil
	}
}
