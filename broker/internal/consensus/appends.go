package consensus

import (
	"math"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/internal/cluster"
	"pestle/broker/internal/codec"
	"pestle/broker/internal/replica"
)

// appendStream returns the stream of a group's appends. An append without entries belongs to it too,
// because the follower would reject one that overtakes the entries before it.
func (s *Replica) appendStream() cluster.Stream {
	return cluster.Stream{Kind: cluster.Raft, Group: s.ID}
}

// minAppendBytes is the size below which an append is not cut, however slow its link is.
const minAppendBytes = 32 << 10

// sendAppend passes a MsgApp to the link to its follower. The follower can use none of an append until all of it
// has arrived, so one that has to wait is cut to the size of the link's pieces.
func (c *Consensus) sendAppend(s *Replica, m *pb.Message) {
	to := m.GetTo()
	if _, size := leadingEntries(m, math.MaxInt); !c.peers.WouldWait(to, s.appendStream(), size) {
		c.peers.SendData(to, s.appendStream(), size, func(dst []byte) []byte { return s.encodeRaft(dst, m, 0) })
		return
	}
	limit := max(c.peers.PieceBytes(to), minAppendBytes)
	m.Entries = slices.Clone(m.Entries) // The log may reuse the list.
	for m != nil {
		n, size := leadingEntries(m, limit)
		rest := cutAppend(m, n)
		c.sendAppendLater(s, m, size)
		m = rest
	}
}

func (c *Consensus) sendAppendLater(s *Replica, m *pb.Message, size int) {
	queued := c.Now.Mono
	c.peers.SendDataLater(m.GetTo(), s.appendStream(), size, func(dst []byte) []byte {
		last := m.GetIndex() + uint64(len(m.GetEntries()))
		switch {
		case last == m.GetIndex() || last > s.Applied:
		case s.needsEntries(m.GetTo(), last, m.GetTerm()):
			c.peers.NoteLate(m.GetTo(), c.Now.Mono-queued)
		default:
			m.Entries = nil
		}
		return s.encodeRaft(dst, m, 0)
	})
}

// needsEntries reports whether a follower still needs an append of a term that ends at an index. While the append
// waited, the term may have ended, or a snapshot may have taken its place.
func (s *Replica) needsEntries(node, last, term uint64) bool {
	if st := s.Group.Status(); !st.Leader || st.Term != term {
		return false
	}
	return slices.ContainsFunc(s.Group.Peers(), func(p replica.Peer) bool { return p.Node == node && !p.Behind && p.Match < last })
}

// leadingEntries returns how many entries of an append fit in a limit, and the size of an append with those.
// The first entry always fits.
func leadingEntries(m *pb.Message, limit int) (n, size int) {
	size = raftMessageBytes
	for _, e := range m.GetEntries() {
		next := size + len(e.GetData()) + raftEntryBytes
		if n > 0 && next > limit {
			break
		}
		n++
		size = next
	}
	return n, size
}

// cutAppend leaves the first n entries in an append. It returns an append with the others, or nil if there are none.
func cutAppend(m *pb.Message, n int) *pb.Message {
	if n == len(m.GetEntries()) {
		return nil
	}
	last := m.GetEntries()[n-1]
	rest := &pb.Message{
		Type: m.Type, From: m.From, To: m.To, Term: m.Term, Commit: m.Commit,
		Index: last.Index, LogTerm: last.Term, Entries: m.GetEntries()[n:],
	}
	m.Entries = m.Entries[:n]
	return rest
}

// Estimates of the encoded sizes of a Raft message and of an entry, both without data.
const raftMessageBytes, raftEntryBytes = 64, 32

// encodeRaft appends the body of a cluster.Raft item.
func (s *Replica) encodeRaft(dst []byte, m *pb.Message, ns int64) []byte {
	return replica.AppendMessage(codec.AppendInt(codec.AppendUint(dst, uint64(s.ID)), ns), m)
}

// withoutCopies returns Raft's messages without entries that a follower would get twice.
//
// While Raft probes where a follower's log ends, it answers each heartbeat response with the same entries.
// A probe therefore goes without entries, and replaces the appends that still wait for the link. The entries
// follow once the follower has accepted it. Only a follower with a full disk gets them with the probe. It may
// decline them, and would otherwise be sent a whole window again and again.
func (c *Consensus) withoutCopies(s *Replica, messages []*pb.Message) []*pb.Message {
	if !slices.ContainsFunc(messages, func(m *pb.Message) bool { return len(m.GetEntries()) > 0 }) {
		return messages
	}
	for _, node := range s.Group.Probed() {
		for _, m := range messages {
			if m.GetTo() != node || len(m.GetEntries()) == 0 {
				continue
			}
			if !c.peers.IsFull(node) {
				c.peers.Discard(node, s.appendStream())
				m.Entries = nil
			} else if c.peers.IsWaiting(node, s.appendStream()) {
				m.Entries = nil
			}
		}
	}
	return withoutOverlaps(messages)
}

// withoutOverlaps drops the appends that reach into a later one for the same follower and term. Queued rejections
// and acknowledgements in turn make Raft start over for each of them, at different indexes. It then counts
// only on what it has sent last.
func withoutOverlaps(messages []*pb.Message) []*pb.Message {
	later := map[[2]uint64]uint64{} // The index after which the later appends begin, by follower and term.
	for i, m := range slices.Backward(messages) {
		if len(m.GetEntries()) == 0 {
			continue
		}
		key := [2]uint64{m.GetTo(), m.GetTerm()}
		if from, exists := later[key]; exists && m.GetIndex()+uint64(len(m.GetEntries())) > from {
			messages[i] = nil
			continue
		}
		later[key] = m.GetIndex()
	}
	return slices.DeleteFunc(messages, func(m *pb.Message) bool { return m == nil })
}
