package consensus

import "pestle/broker/step"

// This file has the state machine for a node's view of a group's quorum. Each row is a
// state, each column an observation (a quorumSign), and a dot means no change:
//
//	             lag        caught up   no leader   leader     waited
//	healthy      degraded   ·           electing    ·          read-only
//	degraded     ·          healthy     electing    ·          read-only
//	electing     ·          ·           ·           healthy    read-only
//	read-only    ·          ·           ·           healthy    ·
//
// Only the leader can observe whether followers lag. "Waited" means that for
// patienceTicks no leader was known, or pending entries were not committed. The
// read-only state ends automatically as soon as a leader commits an entry.

// quorumSign is an observation about a group, made on a tick.
type quorumSign uint8

// The signs, which are the columns of the table above.
const (
	signLag quorumSign = iota
	signCaughtUp
	signNoLeader
	signLeader
	signWaited
	quorumSignCount // Number of signs.
)

// quorumAfter returns the state that follows q when sign is observed.
func quorumAfter(q step.QuorumState, sign quorumSign) step.QuorumState {
	switch sign {
	case signLag:
		if q == step.Healthy {
			return step.Degraded
		}
	case signCaughtUp:
		if q == step.Degraded {
			return step.Healthy
		}
	case signNoLeader:
		if q == step.Healthy || q == step.Degraded {
			return step.Electing
		}
	case signLeader:
		if q == step.Electing || q == step.ReadOnly {
			return step.Healthy
		}
	case signWaited:
		return step.ReadOnly
	}
	return q
}
