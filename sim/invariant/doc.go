// Package invariant checks a simulated cluster from outside: the Raft state that each
// broker exposes after every event, and the content of its disk.
//
// The package defines the properties of replicated logs that must hold under any fault, and
// remembers the states that it has seen. It never steps or modifies a broker. A violation
// is returned as a Breach; results after the first violation are meaningless.
//
//	w := invariant.New()
//	w.Begin(1)                                // broker 1 has recovered
//	if b := w.Show(1, 0, view); b != nil {    // after each of its events, for each group
//		return b
//	}
//
// The invariants of each Raft group are:
//
//	one-leader         a term has at most one leader
//	order              applied ≤ commit and applied ≤ last; on disk also commit ≤ last
//	no-way-back        term, commit and applied never decrease within an incarnation
//	same-entries       brokers at the same applied index have applied the same entries
//	same-state         they also have the same state: members, messages, channels, FINs, attempts and due times
//	durable-majority   every applied entry is durable on a majority of disks
//	used-once          a broker whose disk was wiped never participates under its old ID
//	no-idling          an idle broker leaves no message queued that a consumer is ready for, and a needless wake-up changes nothing
//	bounded-waits      whatever a broker waits for gets on within its bound, unless a fault explains the wait
//	let-go             a message that no channel needs is not stored
//	no-leaks           running totals equal a recount, and a broker without clients and topics holds nothing
//	bounded-work       the work of a step is linear in its input, and large jobs are spread over steps
//	readable           a message that is not in memory is durable where the broker would read it
//	disk-syncs         a file operation that is reported as complete is durable, and no disk error is ignored
//	descriptors        no descriptor is leaked, and no deleted or unfinished file keeps disk space
//	steps-down         a leader that cannot reach a majority steps down soon
//	steady-lead        a leader that can reach a majority stays leader, unless it transfers leadership
//	catches-up         a follower that can reach the leader catches up
//	majority-pace      a broker applies a committed entry of a data group without waiting for its own disk
//	orderly-stop       a broker that shuts down gracefully has persisted every earlier FIN
//	agreement          an entry is first committed by the leader of its own term
//	complete-leader    a leader has every committed entry
//	acknowledged       an acknowledged message has been applied by some broker
//	repair             a broker does not give up on a message that another broker has
//	log-time           a follower's log time matches its entries and is not ahead of its leader's; a restart never sets it back
//	vote-with-data     a broker that becomes a voter has most of the committed entries
//	voter-count        only a removed node loses its vote, and only while enough voters remain
//	tenants            the tenants' expectations of their topics hold; see package generator
//	statistics         a broker's statistics are consistent with each other and with its state
//	quarantine         a broker whose disk has lost nothing never quarantines itself
//	valid-entries      no broker proposes a malformed entry, repeats a proposal, or records a finish late or twice
//	vote-kept          a granted vote is durable, so no broker votes twice in a term
//	restart            a restarted broker has all its durable entries, except those truncated by a later term;
//	                   once it serves, its disk needs no further repair
//
// Some of them have conditions or limits:
//
//   - same-entries compares hash chains. same-state also applies to the state that a disk would
//     recover.
//   - vote-kept runs a recovery when a broker grants a vote, and when it exits.
//   - valid-entries finds a repeated publish, creation or setting among the group's last 1,024
//     proposals.
//   - catches-up expects a lagging voter to make progress within 5 s if no fault affects it,
//     its leader or the link between them.
//   - majority-pace allows 100 ms. It does not apply while a snapshot or a membership change is
//     pending, or while the group's entries wait for the next journal file.
//   - orderly-stop applies if the other brokers are up and no other kind of fault is active. A
//     follower that needs a snapshot is no successor, and finishes are compared only if the
//     broker still leads the same groups.
//   - statistics applies StatisticsRules every second and at every /stats request.
//
// Most invariants run after every event. The comparison of states and the checks of liveness run
// every 100 ms, and those that visit all messages every second.
//
// # Disks
//
// durable-majority, restart and vote-kept run the broker's recovery on the durable content of a
// disk. restart also tries three other outcomes of each power loss, a second power loss during
// recovery, and a damaged copy of the journal.
//
// A recovery costs as much as hundreds of events, so the checks after commits, votes, snapshots
// and file operations are sampled (sim/watch_disk.go). Those at an exit, a power loss and a start
// always run.
//
// # Leaks
//
// A counter that drifts does harm only after hours, so no-leaks does not wait for the harm. Each
// layer of the broker has a file recount.go, in which Miscounted compares every running total with
// a recount, and Leftover lists what a broker at rest still holds. Half of the runs reach rest
// through a teardown, which closes all connections and deletes all topics (sim/watch_rest.go).
//
// TestEveryTotalIsRecounted fails until a new counter or slice is checked in recount.go, or listed
// as not being a total.
//
// # Waits
//
// A stalled broker often recovers at the next election or restart, before a client notices. Three
// checks therefore look at the broker's state instead.
//
// no-idling requires that a step leaves no work undone. After every step, no channel may have a
// message that a ready consumer could take, and one more run of each part of the core must find
// nothing to do. About every 30 ms, and after each change of the metadata, the simulator also
// wakes the broker needlessly: all channels and waiting requests look for work again. That must
// cause no effect and no proposal, and must change no decision of a channel. A broker whose
// metadata lags is not woken. Neither is the relay, because it may move more credit each time that
// it runs.
//
// bounded-waits requires that every wait gets on. Each layer has a file waits.go, which lists what
// it is waiting for, with a reason and a measure of progress. The simulator adds the requests that
// have no reply, and samples all waits every 100 ms. The time of a wait counts from its last
// progress, or from the end of the last fault that can explain it:
//
//   - A local wait, such as for a sync or a read, may take 2 s. A fault of the broker's process,
//     clock or disk explains it, except a full disk.
//   - A wait for room, such as for the next journal file, may take 2 s. A full disk explains it
//     too.
//   - A wait for the cluster, such as a request, a proposal or a part of a snapshot, may take 3.5
//     s. Any fault of a member or between members explains it too, as does a group without a
//     leader.
//
// A leader's wait for a follower that is no member any more counts as local. A client's wait also
// counts from the last part of a snapshot that its broker has fetched. A request must not end with
// QUORUM_LOST after 3.5 s without a fault. Waits for a client or for a configured time, such as
// leases and delays, are left to the promise checks. A broker that is joining or leaving is not
// checked.
//
// log-time requires that the time from which a follower would continue a group's clock is not
// ahead of its leader's clock, whether or not that follower ever leads.
//
// # The cost of a step
//
// Virtual time stands still during a step, so the broker counts its work instead. bounded-work
// requires that count to be linear in the step's input and the broker's objects; work.go has the
// formula.
//
// Quadratic work exceeds this bound at about a hundred objects, which the feature bursts supplies.
// A job that is not spread over steps exceeds it when tiny-thresholds lowers the broker's quota
// for a step. A seek gets no allowance for the backlog; 64 ranges of offsets that it merges count
// as one unit. The bound sees only the loops that the broker counts.
//
// # When the broker changes
//
// When you add a counter to the broker, check it in the layer's recount.go. When you add a state in
// which the broker waits, report it in the layer's waits.go; no test notices if you forget that.
//
//det:ring0
package invariant
