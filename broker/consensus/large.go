package consensus

import (
	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/replica"
)

// largeForwardRounds is how many rounds of resending a large forwarded proposal skips.
const largeForwardRounds = 2

// largeAppend identifies an append of a large entry, and says when it was sent.
type largeAppend struct{ term, index, tick uint64 }

// repeatsLargeAppend records that the large append m is about to be sent, and reports whether
// it repeats one that may still be in transit. Raft probes a follower with the same entry
// after every heartbeat, which would fill the link with copies.
func (c *Consensus) repeatsLargeAppend(s *Replica, m *pb.Message) bool {
	last := s.largeSent[m.GetTo()]
	if last.term == m.GetTerm() && last.index == m.GetIndex() && c.Ticks < last.tick+replica.ElectionTicks {
		return true
	}
	if s.largeSent == nil {
		s.largeSent = map[uint64]largeAppend{}
	}
	s.largeSent[m.GetTo()] = largeAppend{m.GetTerm(), m.GetIndex(), c.Ticks}
	return false
}
