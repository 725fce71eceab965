// Package flow holds the two parts of the broker's flow control. A Window bounds the bytes that are
// under way by how fast they arrive. A Queue decides fairly whose bytes go next.
//
// Package cluster uses them for the link to each peer, and package consensus for the log of each group
// and for snapshots. docs/internals/replication.md has an overview.
//
// # Windows
//
// A window allows as many bytes under way as arrive in a target time, plus a spare 16 KiB. It
// trusts only recent arrivals, so it starts small after a pause. On a path with a round trip of 10
// ms or more, it lasts for a minute. A sender that is much slower than the busiest one gets a
// longer target, which makes that one yield. There are three:
//
//   - The link to a peer (cluster/link.go). Lanes: each kind of data in each group. Target: 0.15 s
//     for the way there, plus the way back.
//   - A node's proposals to a group (consensus/admission.go). Lanes: each topic's publishes, and
//     its dead letters. Target: 0.4 s, or more if links or syncs are slow.
//   - The requests of a snapshot (consensus/requests.go). Lanes: none; the spare is one piece.
//     Target: 0.4 s.
//
// # Links
//
// The transport is one ordered queue, so a heartbeat waits for all bytes before it. A link
// therefore keeps the data that exceeds its window, and never holds a control item. It cuts a long
// item into pieces of an eighth of the window, and sends about 1 MiB in one step.
//
// The sender puts marks between its data, and the receiver answers each with a receipt. A receipt
// carries the receiver's time, so a queue on the way back does not shrink the window. A link that
// carries committed entries gets a slightly longer target, and its deliveries yield, which lets
// its follower catch up. After 4 s without a receipt, a link drops its data.
//
// Data that waits for a link is not resent, and Raft's probes carry no entries.
//
// # Proposals
//
// An entry in a log can be neither overtaken nor refused, so publishes wait in front of it. A dead
// letter gets its turn before its message is read. All other proposals, such as finishes and
// administrative requests, never wait for the window. An entry of up to 2 KiB also passes a full
// window in its turn.
//
// A lane refuses the publishes that have waited too long (broker/internal/consensus/shedding.go).
// The limit is 4 s minus twice the time of a commit, and at least 1 s. After a refusal it is 1 s,
// until the lane is empty. A lane with one entry waits at least 2.5 s. A stock client's publish
// that a later one may overtake is never refused as busy (broker/internal/client/overtaking.go). A
// stall is no overload: nothing is refused unless the group has committed within the last second.
//
// # Limits
//
//   - A group commits at the pace of its fastest majority. A node that needs more than its link or
//     disk carries falls behind, becomes unready and steps aside. Its own publishes can then end
//     with QUORUM_LOST, as can a few when every link is overloaded.
//   - A window needs several round trips to open, as TCP's does. With round trips of 0.3 s, a
//     follower may refuse publishes meanwhile. A link notices a longer distance only when it is
//     nearly idle.
//   - Fixed bounds on memory remain: Raft's 4 MiB for each follower and group, a leader's
//     uncommitted entries, the relay's 1 MiB, 128 dead letters in progress for each channel, the
//     transport's queue, and the pauses of readers.
//
//det:ring0
package flow
