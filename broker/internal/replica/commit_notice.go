package replica

import (
	pb "go.etcd.io/raft/v3/raftpb"
)

// commitNotice tracks the commit index that the leader has sent to one follower. A message
// that only advances the commit index is delayed until the next message with entries or the
// next tick, unless that follower is waiting for the commit. A publish therefore costs one
// message to each follower and one response.
type commitNotice struct {
	node   uint64
	sent   uint64      // Last commit index sent to the follower.
	wanted uint64      // Index of the last entry that the follower proposed.
	held   *pb.Message // The delayed message, or nil.
}

func (g *Group) noticeFor(node uint64) *commitNotice {
	for i := range g.notices {
		if g.notices[i].node == node {
			return &g.notices[i]
		}
	}
	g.notices = append(g.notices, commitNotice{node: node})
	return &g.notices[len(g.notices)-1]
}

// recordWaiters records which nodes wait for the commit of a new entry: only its proposer,
// or all nodes.
func (g *Group) recordWaiters(e *pb.Entry) {
	kind, from, _, err := decodeHeader(e.GetData())
	if err != nil || e.GetType() != pb.EntryNormal || kind == KindEmpty || !g.cfg.Private(kind) {
		g.wanted = e.GetIndex()
	} else {
		g.noticeFor(from.Node).wanted = e.GetIndex()
	}
}

// delayIfCommitOnly delays m if it only advances the commit index and its recipient is not
// waiting for that. It reports whether it delayed m.
func (g *Group) delayIfCommitOnly(m *pb.Message) bool {
	if m.GetType() != pb.MsgApp {
		return false
	}
	n := g.noticeFor(m.GetTo())
	if len(m.GetEntries()) == 0 && n.sent >= max(n.wanted, g.wanted) {
		n.held = m
		return true
	}
	n.sent, n.held = m.GetCommit(), nil
	return false
}

// Tick advances Raft by one tick and returns the delayed commit messages, which the caller
// must now send.
func (g *Group) Tick() (late []*pb.Message) {
	g.guard(g.node.Tick)
	for i := range g.notices {
		if n := &g.notices[i]; n.held != nil {
			late = append(late, n.held)
			n.sent, n.held = n.held.GetCommit(), nil
		}
	}
	return late
}
