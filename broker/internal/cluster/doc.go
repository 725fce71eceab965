// Package cluster tracks a node's peers: which nodes are members, which instance of each
// node it has seen, and which nodes were recently active. It also encodes the frames that
// nodes exchange, but does not interpret the items in them.
//
//	p := cluster.New(loop, shared, writer)
//	p.Send(node, cluster.Raft, body)
//	p.Flush(begun, fx) // one frame for each node, at the end of a step
//	from, items := p.Receive(data, fx)
//
// # Identity
//
//   - Bootstrap. A new node takes part in Raft only after more than half of the other nodes in its
//     --cluster list have recorded it, so a second instance of an ID always meets a node that
//     knows the first. A joining node needs more than half of the current voters instead.
//   - Cluster ID. A node drops frames with another cluster's ID, unless it has already recorded
//     the sender's instance. The ID is derived from the founders' --cluster list, or is random for
//     a single node. Frames without an ID from unknown nodes are dropped too. The ID is no
//     protection against an attacker.
//   - Data groups. New nodes with different numbers of data groups do not record each other
//     (broker/internal/cluster/introduction.go).
//
// # Feature levels
//
// Once a second, each node sends every member a Hello with its version and its client addresses
// (level.go, advertise.go).
//
// Several founders of a new cluster cannot know each other's releases in advance. They start at
// level 1, and each prepares when it is bootstrapped, unless it has heard from an older release or
// the cluster has already started. A new single node starts at the highest level directly.
//
// # Why a node has an identity
//
// A node that has lost its disk must not vote again under its ID, and only its peers can detect the
// loss.
//
//   - Instance numbers. A new journal gets a random instance number, and the node sends nothing
//     until that number is durable. Its peers record the number, and ignore frames from any other
//     instance with that ID.
//   - Bootstrap. A new node takes part in Raft only after more than half of the other nodes have
//     recorded it. A second instance of an ID therefore always meets a node that knows the first.
//   - Cluster ID. A node drops the frames of other clusters. This is no protection against an
//     attacker.
//
// A node in quarantine takes no part in Raft. docs/broker/runbooks.md lists the causes. Quarantine
// is persistent, because otherwise a restart would let the node vote for a leader that lacks the
// entries that the node has lost.
//
// An older copy of a data directory has the right instance number. The rollback is detected only if
// it contradicts a leader that still knows how far the node's log went, and a leader that was
// elected since does not know that. That is why a restore starts a new cluster.
//
//det:ring0
package cluster
