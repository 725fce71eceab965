package consensus

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/replica"
)

// largeForwardRounds is how many rounds of resending a large forwarded proposal skips.
const largeForwardRounds = 2

// bytesPerTick is how much of an append is assumed to reach a follower in one tick, at least.
const bytesPerTick = 128 << 10

// lastContact is what a leader last exchanged with a follower. Raft answers each heartbeat response of
// a follower that it probes with the same entries. A follower that resumes sends hundreds of these
// responses at once, and encoding the copies would stall the leader and fill the link.
type lastContact struct {
	node        uint64
	term, index uint64 // Identify the last large append.
	arrival     uint64 // Tick by which that append should have arrived.

	heardTerm, heardTick uint64 // Identify the last heartbeat response.
}

func (s *Replica) contact(node uint64) *lastContact {
	i := slices.IndexFunc(s.contacts, func(x lastContact) bool { return x.node == node })
	if i < 0 {
		i, s.contacts = len(s.contacts), append(s.contacts, lastContact{node: node})
	}
	return &s.contacts[i]
}

// forgetContacts runs on every tick, and keeps only the appends that may still be in transit.
func (c *Consensus) forgetContacts(s *Replica) {
	s.contacts = slices.DeleteFunc(s.contacts, func(x lastContact) bool { return x.arrival <= c.Ticks })
}

// repeatsAppend records that the message m of the given size is about to be sent, and reports
// whether it repeats a large append that may still be in transit.
func (c *Consensus) repeatsAppend(s *Replica, m *pb.Message, size int) bool {
	if size < bytesPerTick {
		return false
	}
	last := s.contact(m.GetTo())
	if last.term == m.GetTerm() && last.index == m.GetIndex() && c.Ticks < last.arrival {
		return true
	}
	last.term, last.index, last.arrival = m.GetTerm(), m.GetIndex(), c.Ticks+uint64(min(size/bytesPerTick, replica.ElectionTicks))
	return false
}

// repeatsResponse records a heartbeat response, and reports whether an equal one has arrived since
// the last tick.
func (c *Consensus) repeatsResponse(s *Replica, m *pb.Message) bool {
	last := s.contact(m.GetFrom())
	repeats := last.heardTerm == m.GetTerm() && last.heardTick == c.Ticks
	last.heardTerm, last.heardTick = m.GetTerm(), c.Ticks
	return repeats
}

// withoutCopies drops the appends whose entries an earlier one of the messages has. Queued
// rejections and acknowledgements in turn make Raft start over for each of them.
func withoutCopies(messages []*pb.Message) []*pb.Message {
	entries := map[[3]uint64]int{}
	return slices.DeleteFunc(messages, func(m *pb.Message) bool {
		key, n := [3]uint64{m.GetTo(), m.GetTerm(), m.GetIndex()}, len(m.GetEntries())
		if n > entries[key] {
			entries[key] = n
			return false
		}
		return n > 0
	})
}
