package consensus

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"pestle/broker/internal/replica"
	"pestle/broker/internal/storage"
	"pestle/broker/journal"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Once Raft has an entry, the node must write it before anything else of its group: a vote, a snapshot, or an
// entry that frees messages. A follower therefore passes Raft only the messages for which its journal is sure to
// have room. The others wait for the next file, and are dropped like lost ones if that cannot be created.

// needTicks is how long the commit index must stall before a nearly full follower accepts
// messages that it has declined. The stall shows that the other nodes have no majority
// without it.
const needTicks = 20

// maxEarlyAppends is the most appends of one group that wait for the next file.
const maxEarlyAppends = 2 * replica.MaxInflight

// carried returns the bytes of the entries that the next journal file would repeat. Those that are known to be
// committed are applied before that file begins.
func (c *Consensus) carried() (size int64) {
	for _, s := range c.Replicas {
		size += recordBytes(s.Log.After(max(s.Applied, s.Log.Hard.Commit)))
	}
	return size
}

func recordBytes(entries []*pb.Entry) (size int64) {
	for _, e := range entries {
		size += journal.RecordSize(len(e.GetData()))
	}
	return size
}

func storesMessages(e *pb.Entry) bool {
	return len(e.GetData()) > 0 && state.StoresMessages(e.GetData()[0])
}

// awaitRoom requests a next journal file for entries of the given size. While earlier entries wait for the
// journal, a file of the usual size is enough, because those go first.
func (c *Consensus) awaitRoom(size int64, fx *step.Effects) {
	if c.queued+c.handed > 0 {
		c.writer.Await(fx)
		return
	}
	c.writer.AwaitRoom(size+c.carried(), fx)
}

// receiveAppend handles a leader's MsgApp.
func (c *Consensus) receiveAppend(s *Replica, m *pb.Message, fx *step.Effects) {
	if len(s.early) == 0 && c.takeAppend(s, m, fx) {
		return
	}
	held := int64(0)
	for _, earlier := range s.early {
		held += recordBytes(earlier.GetEntries())
	}
	if len(s.early) < maxEarlyAppends && held < 2*int64(s.Group.Window()) {
		s.early = append(s.early, m)
	}
}

// retryAppends takes the appends that no longer have to wait for the journal.
func (c *Consensus) retryAppends(s *Replica, fx *step.Effects) {
	n := 0
	for n < len(s.early) && c.takeAppend(s, s.early[n], fx) {
		n++
		c.Progressed()
	}
	s.early = slices.Delete(s.early, 0, n)
}

// takeAppend passes an append to Raft, or drops it. It returns false if the append has to wait.
func (c *Consensus) takeAppend(s *Replica, m *pb.Message, fx *step.Effects) bool {
	if c.Quarantine != "" {
		return true
	}
	entries := s.newEntries(m)
	size := recordBytes(entries)
	if slices.ContainsFunc(entries, storesMessages) {
		switch c.admitsAppend(s, m, size, fx) {
		case storage.Wait:
			c.awaitRoom(size, fx)
			return false
		case storage.Full:
			return true
		case storage.Admitted:
		}
	}
	if len(m.GetEntries()) > 0 {
		fx.Point(step.PointAppendReceived)
		if s.appendArrivedAt == 0 {
			s.appendArrivedAt = c.Now.Mono
		}
	}
	s.Group.Step(m)
	c.handed += size
	return true
}

// newEntries returns the entries of an append from the first one on that the log lacks.
func (s *Replica) newEntries(m *pb.Message) []*pb.Entry {
	entries := m.GetEntries()
	for len(entries) > 0 {
		e := entries[0]
		if term, _ := s.Log.Term(e.GetIndex()); e.GetIndex() > s.Applied && term != e.GetTerm() {
			break
		}
		entries = entries[1:]
	}
	return entries
}

// admitsAppend decides whether the journal has room for an append that adds size bytes with messages.
//
// A node that cannot create its next journal file declines messages that the other nodes
// can commit without it. It keeps room for a snapshot, from which it learns which messages
// are finished. Without that room, it could never free its disk.
func (c *Consensus) admitsAppend(s *Replica, m *pb.Message, size int64, fx *step.Effects) storage.Admission {
	pending := c.queued + c.handed
	if m.GetIndex() > s.Log.Last() && pending == 0 {
		return storage.Admitted // Raft will reject the append, because earlier entries are missing.
	}
	if admission := c.writer.Admits(pending+size, c.carried); admission != storage.Full {
		return admission
	}
	if s.declinedCommit != m.GetCommit() {
		s.declinedCommit, s.declinedSince = m.GetCommit(), c.Ticks
	}
	last := m.GetIndex() + uint64(len(m.GetEntries()))
	isNeeded := last > s.declinedCommit && c.Ticks-s.declinedSince >= needTicks
	if s.standsIn() {
		isNeeded = true
		c.writer.ExtendFor(pending+size, fx)
	}
	if isNeeded && c.writer.SparesHalfOfReserve(pending+size) {
		return storage.Admitted
	}
	return storage.Full
}
