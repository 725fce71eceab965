// Package hazards describes the situations that a queue must survive. Each hazard is one file, which has
// its name and sentences, what it needs of a target and a world, its episodes, the faults that it is blamed
// for, and the observer that finds its evidence in a history.
//
// The package knows no scenario, checker or report. Those loop over All, and hand a hazard only facts:
//
//	for _, h := range hazards.All() {
//		observers = append(observers, h.Observe(run)) // the checker tells each what happens
//	}
//	episodes := hazards.Episodes(space) // the planner draws their remaining parts
//	names := hazards.BlamedFor(fault)   // a report asks after a violation
//
// # Adding a hazard
//
// Add a file named after it, a line to the list in list.go, and histories with and without its
// evidence to checker/hazards_test.go. Count only what a history shows: a broken target must have failed
// whenever the observer counts. Give the hazard a planted bug in cmd/internal/defects.
//
// If the observer needs a fact that only the checker has, add it to Run or to an event in observer.go.
//
// # Defects that the episodes can miss
//
// docs/limits.md has the main ones. These are the others:
//
//   - A defect that a large backlog causes and a restart repairs, because such a backlog always
//     meets a restart.
//   - A delayed message that gets stuck, if a later restart frees it before it is due.
//   - A failed sync that is tried again, if the broker exits at the failed sync of another file. A
//     sweep fails each sync by itself.
//
// # When a hazard counts
//
// A seed of a cluster begins with repairs of a stale broker, and at most five of its episodes
// restart all brokers. Hazards share such a restart, so a loss in it can name several. Consecutive
// seeds take turns with the variants, such as the ways in which a connection breaks, so the default
// gate requires four. While a majority is down, each producer has one message open at a time.
//
// Beyond the rules in docs/reference/checks.md, a hazard counts only under these conditions:
//
//   - power-loss, cluster-power-loss: The acknowledgement is at most 5 s old, because a file system
//     saves older writes without a sync. Messages must be on that disk.
//   - write-error, sync-error: The call failed on a file that holds messages, and not merely on a
//     log.
//   - partition: A producer is connected to the leader that is cut off, or its built-in client
//     finds the leader itself. The leader counts as replaced once the system names another, or
//     serves a producer at another broker.
//   - long-outage: The other brokers served every client, or one missed its deadline. A listed
//     fault must also outlast phases.recovery.
//   - diverged-log: As for partition, and the leader was replaced before it returned.
//   - catch-up: At the fault, the broker had received 5 to 90 % of the bytes that it missed. Pestle
//     counts them on its links.
//   - leader-return: The broker acknowledges a publish as the leader. With tries: 1, or if the
//     client cannot send IDs, no send has to be made again.
//   - rebalance: The other consumer has reported an assignment since the first got the message. The
//     episodes of a cluster also change the coordinator, but the hazard does not require that.
//   - delayed-messages: The crash comes before the delay ends, and at least 100 ms after a requeue.
//   - connection-loss: The client holds messages, or sent or received one in the second before.
//
// A run does more than its scenario says if a property needs that. For example, each producer sends
// one message twice at the end, so that the handling of duplicates is always checked.
//
//det:ring0
package hazards
