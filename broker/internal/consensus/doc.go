// Package consensus runs a node's Raft groups. It keeps a replica of each group's log,
// tracks the leader, gets proposals into the log and applies committed entries to the
// state. The caller reacts to applied entries through the Above callbacks.
//
//	c := consensus.New(loop, shared, writer, peers, above)
//	c.Propose(proposal.Proposal{Group: 1, Kind: kind, Payload: payload})
//	c.Run(now, fx)       // applies committed entries
//	c.HandInAll(fx)      // submits proposals to the leaders
//	c.Write(now, fx)     // writes pending records to the journal
//
// A node that lags beyond the start of its leader's log gets a snapshot; see snapshot.go.
//
// docs/internals/replication.md has an overview.
//
// # Creating and deleting
//
//   - Creating. The metadata determines the order of channels, and the data group's open entry
//     determines the offset at which a channel starts. SUB returns OK after both entries are
//     applied. If a crash comes between them, the leader of group 0 proposes the missing open
//     entry 5 seconds later, or when it is elected.
//   - Deleting. The response waits for the data group, so the deletion cannot remove a later
//     message. A late entry for a deleted partition has no effect.
//   - Late opens. A node that has not seen a deletion yet may still try to open the partition or
//     channel. Each group therefore remembers its last 256 deletions. For older ones, its leader
//     consults the metadata.
//
// # Proposals
//
//   - A proposal enters the log at most once, and in order. broker/internal/consensus/propose.go
//     has the rules. The leader responds to every proposal, even an invalid one, and gives a
//     duplicate the same response.
//   - The leader keeps a forwarded proposal that it cannot accept yet, because it has overtaken an
//     earlier one or the log has no room (forwards.go). It keeps at most 256 of them and 16 MiB,
//     for 2 s.
//   - A publish waits for its turn under flow control. A follower resends unacknowledged proposals
//     after 200 ms without progress, plus the delay of its link.
//   - Publishes are batched. A node consumes all pending events (Core.Take) and then acts on them
//     once (Core.Settle). Publishes that wait for the same partition share one entry, one write
//     and one sync.
//   - A step leaves no work undone. Each part of the core reports the work that it does through
//     Loop.Progressed. Settle runs the parts in turn until all have run since the last report, so
//     their order affects only the cost (broker/core/settle.go). The core's tests and the
//     simulator check that.
//   - The commit index needs no message of its own, unless a node waits for it
//     (broker/internal/replica/commit_notice.go).
//   - The leader replicates and syncs in parallel. It sends its messages before it starts its own
//     sync. Like a follower's copy, its own copy counts toward the majority only when it is
//     durable.
//   - A node applies a committed entry of a data group without waiting for its own sync
//     (broker/internal/consensus/ahead.go).
//   - Group commit needs no timer. A node has at most one sync in progress. All records that
//     arrive meanwhile, from any group, form the next batch. The leader collects publishes into
//     one entry during its sync, but for at most 1 ms. Responses that promise durability (append
//     responses and votes) are held until their batch is durable.
//   - Memory is bounded by the documented limits. A pending publish counts with its bodies, 320
//     bytes for itself and 24 bytes for each message, so about 190,000 small ones can be pending.
//     broker/server/budget.go divides the memory for partial input.
//
// In each step, a node combines its items for a peer into as few frames as the link allows
// (broker/internal/peer transports them). The heartbeats of all groups therefore share one frame.
// Frames may be lost, and a node never blocks on a peer.
//
// # Elections
//
// A tick is 25 ms. A leader sends a heartbeat every 3 ticks, and the election timeout is drawn
// anew each time from 16 to 32 ticks. A group becomes read-only after 64 ticks without a leader or
// a commit. The count restarts while the next entry is crossing a slow link or waits for a large
// sync.
//
// The preferred leader of group g is the node at position g mod n, with the n
// nodes in the order of their IDs. A replacement takes the old node's position. In a new group,
// the preferred node starts an election immediately and becomes the first leader.
//
// If another node leads, it transfers leadership once the preferred node has kept up for 120 ticks
// (3 s) and is at most 64 entries behind. During that time, it must not be behind in any group,
// the link to it must not be full, and no large sync of the leader may last 100 ms. After a crash,
// leadership therefore moves twice: away by election, and back by transfer.
//
// A node is not preferred while it is drained, replaced or stopping, or when its disk is 24 ticks
// (600 ms) later than the size of its sync explains. It then transfers each of its groups to the
// voter with the most complete log, and chooses one that is behind only if there is no other. If
// that voter does not take over, it tries another. A stopping node also accepts a drained voter,
// and waits for up to 2 seconds. A node whose disk was that late also stays aside afterwards, as
// described below.
//
// A lagging node steps aside (broker/internal/consensus/stepaside.go). A leader transfers its
// group once two conditions have held for 80 ticks (2 s): it is behind in some group, and a
// majority of the voters is behind in none. It chooses a voter that keeps up and is not behind. If
// most nodes are behind, as under overload, nothing moves, because every commit needs one of them
// anyway.
//
// A node may catch up only because it no longer leads. It therefore says in its frames that it is behind
// for another 5 s, which delays the return of its groups, but not its readiness. That time
// doubles, up to 80 s, whenever it steps aside again within 5 minutes. Meanwhile it does not count
// toward the majority that lets another node step aside.
//
// quorumtable.go has the transitions between healthy, degraded, electing and read-only. A group is
// degraded if a follower is silent, is receiving a snapshot, or lacks entries that were applied
// one to two seconds ago.
//
// The error QUORUM_LOST means that the proposal was sent to a leader, but was not applied within 5
// s or before a quarantine, or that a snapshot hid its outcome.
//
// # Log time
//
// Each group has its own clock, the log time. The leader uses it to timestamp publishes and ledger
// entries, and deferrals and requeue delays are measured against it. It advances with the
// monotonic clock.
//
// A follower sets its log time, forward or backward, from each entry that it applies and from the
// leader's heartbeats. A new leader therefore continues from the old leader's time. It may be late
// by one network delay. It can be early by as much in one case: its snapshot or checkpoint ends
// before the first timestamp of the old leader's term, and it has had no heartbeat since it loaded
// that.
//
// Across a restart, log time advances by the wall time that has passed since the last journal
// batch, if that is positive. A running node writes a new batch after a jump of the wall clock, so
// that the jump is not counted as downtime. An idle node that stores messages looks at the clock
// every 10 seconds.
//
// # Membership
//
// Each group's leader takes one step of a change every 20 ticks (reconcile in lead.go). A
// cancellation is an entry that retires the successor instead; the log decides if it races with
// the completion.
//
//   - The majority check. The node that receives a removal or replacement contacts the remaining
//     voters, and proposes the entry only if a majority of them responds
//     (broker/internal/client/removal.go).
//   - A leader never removes itself. It transfers its leadership first.
//   - From two nodes to one. If the survivor crashed before it had recorded the removal as
//     committed, it would need the removed node's vote again. The removed node therefore keeps
//     voting until the survivor confirms that the record is durable. It votes for the survivor
//     even if its own log is longer, because every committed entry is on the survivor's disk.
//   - Addresses. An address is written to the metadata only after the peer has announced it and
//     has been reached there, so a wrong address cannot displace a working one
//     (broker/internal/cluster/address.go).
//
// # Ready, and safe to stop
//
// A follower cannot see how far it lags, because a heartbeat carries no commit index beyond what
// the follower has. After its start, a node therefore commits a barrier in each group that it does
// not lead. Once it has applied them all, it counts as caught up (broker/server/probes.go).
//
// Later, a node is behind in a group while it fetches a snapshot, until it has applied the entries
// of that time, and while it lacks entries that an append showed as committed one to two seconds
// ago (broker/internal/consensus/behind.go). It is then not ready, and says so with a flag in its
// frames, which earlier releases ignore. While it fetches a snapshot, it submits no publishes to
// that group, because the snapshot could hide their outcome.
//
// For /can-stop, the node asks every member for its term, commit index and applied index in each
// group (broker/internal/consensus/survey.go). The commit index that each leader first reports is
// the target, which a majority of the voters must reach without the node
// (broker/internal/stopcheck).
//
// # Snapshots
//
// A leader keeps about the last 8 MiB of each group's entries in memory (Config.LogBytes). A node
// without peers keeps almost none. A follower that is further behind fetches a snapshot in pieces
// of 128 KiB: first the group's state from the leader, and then the messages that it lacks from
// any node. Finally it writes and syncs the state, which replaces its own. The comments in
// snapshot.go and incoming.go in broker/internal/consensus have the protocol.
//
// The follower requests a window of up to 8 MiB at once, and fetches while its disk writes. The
// transfer gets only its share of a full link, so the follower needs some capacity beyond the load
// of the publishers.
//
// A late response still counts. After 300 ms without a response, or twice the slowest recent
// response time if that is longer, the follower repeats its first request at the next node
// (fetchtimeout.go). It moves the other requests there only if that node responds first. Further
// timeouts double the 300 ms, up to 1.2 s. A response time above 1.25 s counts only as far as a
// link of 80 KiB a second explains it.
//
// A snapshot may contain entries that the follower has forwarded. Their requests get QUORUM_LOST
// when it is installed, except that a barrier is proposed again.
//
// The fetched messages remain valid under a new leader. The follower acknowledges nothing that it
// could not deliver.
//
// If no node can read a message for a minute, the follower accepts it without its body, or as a
// placeholder if its index page is lost too (feature level 2). If it becomes the leader, it asks
// the other nodes for that message again.
//
// For a follower that is catching up, or that lags but still responds and has disk space, the
// leader keeps up to 32 MiB of additional committed entries and sends them 4 MiB at a time. If
// that was not enough, it logs a message and sends a newer state, and the follower fetches the
// additional messages. Each such round doubles the pieces of the state, and from the second round
// on the leader's limit rises by the size of the state.
//
// # The path of a publish
//
//	client ── PUB ──▶ node A                         node L, leader of the group                node B
//	                  proposal, ticket
//	                  number n of term t ─ forward ─▶ leader in t, and n is next? → stamp log time, append
//	                                                  ├─ MsgApp, in one frame with other items ──────────▶ append
//	                                                  ├─ journal batch: write, sync ┐ in parallel          journal batch: write, sync
//	                                                  │                    durable ◀┘                      │
//	                                                  │ ◀──────────────────────────────── MsgAppResp ──────┘ once it is durable
//	                                                  majority durable → commit → apply
//	                  commit ◀─ next MsgApp, at once ───┘
//	                  apply
//	client ◀── OK ─── the entry has node A's ticket
//
// Applying an entry never reads another group's state. Creating or deleting a topic or channel
// therefore takes an entry in group 0, and then one in the data group. If a crash comes between the
// two, the leader of group 0 completes the change.
//
// All groups of a node share one thread, so a step that takes as long as an election timeout costs
// the node its leadership. The cost of an entry must therefore not depend on unrelated load, and
// large jobs are spread over steps.
//
// # Who leads
//
// Each group has a preferred leader, which spreads the groups over the nodes. Another leader
// transfers the group to it once it has kept up for 3 s. After a crash, leadership therefore moves
// twice: away by election, and back by transfer.
//
// A node gives up its leaderships while it is drained or stopping, while its disk hangs, or when it
// has lagged behind a current majority for 2 s. After a hang or a lag, it declines to lead for 5 s,
// and for up to 80 s if that recurs. If most nodes lag, as under overload, nothing moves, because
// every commit needs one of them anyway.
//
//det:ring0
package consensus
