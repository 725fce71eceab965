package replica

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"
)

// memberIDs returns the IDs of all voters and learners, in ascending order.
func (g *Group) memberIDs() []uint64 {
	c := g.cfg.Log.Conf
	ids := slices.Concat(c.Voters, c.Learners, c.VotersOutgoing, c.LearnersNext)
	slices.Sort(ids)
	return slices.Compact(ids)
}

// Held returns the leader's own match index: the last entry that it had when it was elected
// or has written since. While the journal is slow, this can be ahead of the journal. It
// returns 0 if the node is not the leader.
func (g *Group) Held() (last uint64) {
	g.node.WithProgress(func(id uint64, _ raft.ProgressType, p tracker.Progress) {
		if id == g.cfg.Node {
			last = p.Match
		}
	})
	return last
}

// progressVisitor returns a callback for RawNode.WithProgress that fills in the progress of
// each peer in list.
func (g *Group) progressVisitor(list []Peer) func(uint64, raft.ProgressType, tracker.Progress) {
	return func(id uint64, kind raft.ProgressType, p tracker.Progress) {
		for i := range list {
			if list[i].Node == id {
				list[i] = Peer{
					Node: id, Match: p.Match,
					Learner: kind == raft.ProgressTypeLearner, Behind: p.State == tracker.StateSnapshot,
				}
			}
		}
	}
}

// maxConf is the maximum encoded size of a membership change, in bytes. A valid change
// holds only a few node IDs.
const maxConf = 1 << 10

func decodeConf(data []byte) (*pb.ConfChangeV2, error) {
	change := &pb.ConfChangeV2{}
	if len(data) > maxConf {
		return nil, fmt.Errorf("membership change of %d bytes exceeds the limit of %d", len(data), maxConf)
	}
	if err := proto.Unmarshal(data, change); err != nil {
		return nil, fmt.Errorf("decode membership change: %w", err)
	}
	if len(change.GetChanges()) > 1 {
		return nil, fmt.Errorf("membership change affects %d nodes; it must affect only one", len(change.GetChanges()))
	}
	for _, one := range change.GetChanges() {
		if one.GetType() < pb.ConfChangeAddNode || one.GetType() > pb.ConfChangeAddLearnerNode || one.GetNodeId() == 0 {
			return nil, fmt.Errorf("membership change has an invalid type (%d) or node ID (%d)", one.GetType(), one.GetNodeId())
		}
	}
	return change, nil
}

// ApplyConf applies a committed membership change to l.Conf without involving Raft.
func (l *Log) ApplyConf(e Entry) error {
	change, err := decodeConf(e.Payload)
	if err != nil {
		return err
	}
	for _, one := range change.GetChanges() {
		l.Conf.apply(one.GetType(), one.GetNodeId())
	}
	return nil
}

// apply applies a single membership change and keeps the lists sorted.
func (c *Conf) apply(change pb.ConfChangeType, node uint64) {
	without := func(list []uint64) []uint64 {
		return slices.DeleteFunc(slices.Clone(list), func(id uint64) bool { return id == node })
	}
	with := func(list []uint64) []uint64 {
		list = append(without(list), node)
		slices.Sort(list)
		return list
	}
	switch change {
	case pb.ConfChangeAddNode:
		c.Voters, c.Learners = with(c.Voters), without(c.Learners)
	case pb.ConfChangeAddLearnerNode:
		c.Voters, c.Learners = without(c.Voters), with(c.Learners)
	case pb.ConfChangeRemoveNode:
		c.Voters, c.Learners = without(c.Voters), without(c.Learners)
	}
}

func (c Conf) equal(o Conf) bool {
	return slices.Equal(c.Voters, o.Voters) && slices.Equal(c.Learners, o.Learners) &&
		slices.Equal(c.VotersOutgoing, o.VotersOutgoing) && slices.Equal(c.LearnersNext, o.LearnersNext) && c.AutoLeave == o.AutoLeave
}

// Probed returns the followers of which this leader does not know where their logs end.
func (g *Group) Probed() (nodes []uint64) {
	g.node.WithProgress(func(id uint64, _ raft.ProgressType, p tracker.Progress) {
		if p.State == tracker.StateProbe && id != g.cfg.Node {
			nodes = append(nodes, id)
		}
	})
	return nodes
}
