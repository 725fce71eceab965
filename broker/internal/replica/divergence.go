package replica

import (
	"fmt"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// Raft assumes that no node forgets what it has acknowledged. If one does, as with Memory durability or
// a disk that ignores syncs, a follower may reject an append that its leader cannot move back from.
// The two would then exchange appends and rejections without end.

// checkAppend breaks the group if a current leader has another entry in the place of the last applied one.
func (g *Group) checkAppend(m *pb.Message) {
	followsApplied := m.GetType() == pb.MsgApp && m.GetIndex() == g.applied
	if !followsApplied {
		return
	}
	term, known := g.cfg.Log.Term(g.applied)
	if !known || term == m.GetLogTerm() || m.GetTerm() < g.node.BasicStatus().GetTerm() {
		return
	}
	panic(violation(fmt.Sprintf("the committed entry %d has term %d, but term %d at node %d", g.applied, term, m.GetLogTerm(), m.GetFrom())))
}

// rejectsAcknowledged reports whether a probed follower rejects an append at an index that it has
// acknowledged. Raft would repeat that append at once. If it misses the rejection, it waits for a heartbeat.
func (g *Group) rejectsAcknowledged(m *pb.Message) (rejects bool) {
	if m.GetType() != pb.MsgAppResp || !m.GetReject() || m.GetTerm() != g.node.BasicStatus().GetTerm() {
		return false
	}
	g.node.WithProgress(func(id uint64, _ raft.ProgressType, p tracker.Progress) {
		if id == m.GetFrom() {
			rejects = p.State == tracker.StateProbe && m.GetIndex() <= p.Match
		}
	})
	return rejects
}
