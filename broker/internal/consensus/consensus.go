package consensus

import (
	"pestle/broker/internal/cluster"
	"pestle/broker/internal/flow"
	"pestle/broker/internal/proposal"
	"pestle/broker/internal/replica"
	"pestle/broker/internal/storage"
	"pestle/broker/state"
	"pestle/broker/step"
)

// Consensus runs all Raft groups of one node.
type Consensus struct {
	*step.Loop
	*state.Shared
	writer *storage.Writer
	peers  *cluster.Peers
	above  Above

	Replicas []*Replica // Indexed by group ID.
	queue    []unplaced
	unsynced []unsynced
	queued   int64 // Bytes of the entries in c.queue that are not in the journal yet.
	handed   int64 // Bytes of the entries just proposed to Raft that have not reached c.queue yet.

	line      line
	survey    survey
	aside     aside
	sweeping  sweeping
	measureAt uint64 // Tick at which keepRoomForSnapshots next measures the groups.

	// Absences counts the times that this node may have missed changes of the metadata, because it was
	// down, paused or cut off.
	Absences uint64

	ticker       step.Deadline
	applyLater   step.Deadline // Set while a group's Raft output waits for the next step.
	appliedBytes uint64        // Payloads of all entries that this node has applied, in any group.
	busiest      flow.Rate     // Highest rate at which one group applies the proposals of one node.
	resumedAt    int64         // Monotonic time at which the node last resumed after a long pause. Messages received just after it may be stale.
	held         []*forward    // Forwarded proposals that this leader cannot accept yet, in the order of compareForwards.
	copies       []state.Copy  // Scratch buffer for decoding fetched messages.
}

// Above is the set of callbacks through which a Consensus notifies the layer above it.
type Above interface {
	// Applied is called after a committed entry has been applied to the state.
	Applied(now step.Time, s *Replica, o Outcome, fx *step.Effects)
	// Gained is called when the node becomes the leader of a group, and Lost when it stops
	// being the leader.
	Gained(now step.Time, s *Replica)
	Lost(s *Replica, fx *step.Effects)
	// Replaced is called after a snapshot has replaced a group's state.
	Replaced(s *Replica, fx *step.Effects)
	// Repaired is called when an unreadable message of a group has been restored from
	// another node.
	Repaired(s *Replica)
	// Refused is called when a proposal is in no log and never will be. Its waiters have
	// already been notified.
	Refused(kind uint8, why proposal.Refusal, fx *step.Effects)
	// StoodDown is called when the node is quarantined, that is, permanently excluded from
	// all Raft groups.
	StoodDown(fx *step.Effects)
	// Relayed is called with the body of a cluster.Relay item, after its group.
	Relayed(now step.Time, from uint64, group uint32, body []byte, fx *step.Effects) error
	// ReceiveAnswers is called with a cluster.Answers or cluster.Answered item.
	ReceiveAnswers(now step.Time, from uint64, kind byte, body []byte, fx *step.Effects) error
}

// New returns the Consensus of a node that is in no group yet.
func New(loop *step.Loop, shared *state.Shared, writer *storage.Writer, peers *cluster.Peers, above Above) *Consensus {
	return &Consensus{Loop: loop, Shared: shared, writer: writer, peers: peers, above: above}
}

// Begin creates the initial state of a node whose journal is empty.
func (c *Consensus) Begin() {
	if c.Config.Join {
		c.peers.Begin()
		c.Replica(0)
		return
	}
	c.Meta.Groups = c.Config.DataGroups
	c.Meta.SkipIDs(state.FirstPartitionID(c.Config.ClusterNumber)+c.Config.Origins.Partition, c.Config.Origins.Channel)
	for _, m := range c.Config.Cluster {
		c.Meta.AddMember(m.ID, m.Address)
	}
	c.peers.Begin()
	var voters []uint64
	for _, m := range c.Meta.Members {
		voters = append(voters, m.ID)
	}
	for id := range c.Config.DataGroups + 1 {
		s := c.Replica(id)
		s.Log.Conf = replica.Conf{Voters: voters}
		s.Log.Reset(c.firstIndex(), c.firstTerm())
		s.Log.Hard = replica.Hard{Term: c.firstTerm(), Commit: c.firstIndex()}
		s.Applied, s.appliedTerm = c.firstIndex(), c.firstTerm()
	}
}
