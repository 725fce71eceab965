package consensus

import (
	"cmp"

	"pestle/broker/internal/replica"
)

// firstIndex returns the Raft index of a new group's initial state.
func (c *Consensus) firstIndex() uint64 { return replica.FirstIndex + c.Config.Origins.Index }

// firstTerm returns the Raft term of a new group's initial state.
func (c *Consensus) firstTerm() uint64 { return replica.FirstTerm + c.Config.Origins.Term }

// pieceBytes returns the maximum size of one piece of a snapshot.
func (c *Consensus) pieceBytes() int { return cmp.Or(c.Config.Thresholds.PieceBytes, pieceBytes) }

// catchUpBytes returns how many bytes of entries a leader keeps beyond Config.LogBytes for
// lagging followers that respond.
func (c *Consensus) catchUpBytes() int64 {
	return int64(cmp.Or(c.Config.Thresholds.CatchUpBytes, catchUpBytes))
}
