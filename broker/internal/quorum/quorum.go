// Package quorum is the state machine for a node's view of a group's quorum. Each row is a
// state, each column an observation (a Sign), and a dot means no change:
//
//	             lag        caught up   no leader   leader     waited
//	healthy      degraded   ·           electing    ·          read-only
//	degraded     ·          healthy     electing    ·          read-only
//	electing     ·          ·           ·           healthy    read-only
//	read-only    ·          ·           ·           healthy    ·
//
// Only the leader can observe whether followers lag. "Waited" means that for
// consensus.patienceTicks no leader was known, or pending entries were not committed. The
// read-only state ends automatically as soon as a leader commits an entry.
package quorum

import "pestle/broker/step"

// Sign is an observation about a group, made on a tick.
type Sign uint8

// The signs, which are the columns of the table in the package comment.
const (
	Lag Sign = iota
	CaughtUp
	NoLeader
	Leader
	Waited
	signs // Number of signs.
)

// After returns the state that follows q when sign is observed.
func After(q step.QuorumState, sign Sign) step.QuorumState {
	switch sign {
	case Lag:
		if q == step.Healthy {
			return step.Degraded
		}
	case CaughtUp:
		if q == step.Degraded {
			return step.Healthy
		}
	case NoLeader:
		if q == step.Healthy || q == step.Degraded {
			return step.Electing
		}
	case Leader:
		if q == step.Electing || q == step.ReadOnly {
			return step.Healthy
		}
	case Waited:
		return step.ReadOnly
	}
	return q
}
