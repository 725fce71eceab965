package consensus

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
)

// A committed entry is durable on a majority, which need not include this node. The node therefore applies it
// as soon as it has a position in the journal, and so its own slow disk delays no acknowledgement and no
// delivery. A crash then leaves the node like any follower that had not received the entry yet.
//
// Raft applies only the entries that it was told are stored, so it gets that one response early. The responses
// that count toward a majority, which are the acknowledgements of entries and the votes, still wait for the sync.
//
// The cache keeps a body until it can be read back. The current journal file bounds those bodies, because no
// entry enters the next file before this one is durable.

// ahead is the state of a replica that applies entries before they are durable on this node.
type ahead struct {
	stored *pb.Message // The response that tells Raft how far the log is stored, if Raft has yet to get it.
	after  uint64      // Journal batch that must be durable first.
}

// mayApplyAhead reports whether an append may take effect before it is durable. A snapshot, a membership change
// and the metadata are rare, and decide what the node recovers and which peers it accepts.
func (p *unplaced) mayApplyAhead() bool {
	changesMembers := slices.ContainsFunc(p.Entries, func(e *pb.Entry) bool { return e.GetType() != pb.EntryNormal })
	return p.replica.ID != 0 && p.Snapshot == nil && !changesMembers
}

// runAhead is called when all records of an append are in the journal. It returns the responses that must wait
// for the sync.
func (c *Consensus) runAhead(p *unplaced) (held []*pb.Message) {
	s, last := p.replica, len(p.Responses)-1
	if !p.mayApplyAhead() {
		s.ahead.after = s.placed
		return p.Responses
	}
	if last < 0 || p.Responses[last].GetType() != pb.MsgStorageAppendResp {
		return p.Responses
	}
	s.ahead.stored = p.Responses[last] // It covers all earlier entries.
	c.reportStored(s)
	return p.Responses[:last]
}

// reportStored lets Raft apply the committed entries that are in the journal, unless they follow an append
// that must be durable first.
func (c *Consensus) reportStored(s *Replica) {
	mayReport := c.writer.IsDurable(s.ahead.after) || c.writer.Memory()
	if s.ahead.stored == nil || !mayReport {
		return
	}
	s.Group.Respond(s.ahead.stored)
	s.ahead.stored = nil
	if s.Group.Pending() {
		c.Progressed()
	}
}

// Applicable returns the last entry of a group that is committed and in the journal, durable or not. It
// returns 0 while a snapshot, a membership change or the next journal file may hold the group up.
func (c *Consensus) Applicable(group uint32) uint64 {
	s := c.Replicas[group]
	isQueued := slices.ContainsFunc(c.queue, func(p unplaced) bool { return p.replica == s })
	if s.Group == nil || s.Incoming != nil || s.resting() || isQueued || s.mayHaveLaterConf() {
		return 0
	}
	return min(s.Group.Status().Commit, s.Log.Last())
}

// AppliedInStep returns the last applied entry of a group, but none beyond the oldest append that waits for
// its sync. It falls behind the other nodes if the disk does.
func (c *Consensus) AppliedInStep(group uint32) uint64 {
	s := c.Replicas[group]
	oldest := slices.IndexFunc(c.unsynced, func(h unsynced) bool { return h.replica == s })
	if oldest < 0 {
		return s.Applied
	}
	return min(s.Applied, c.unsynced[oldest].upTo)
}
