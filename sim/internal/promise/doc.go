// Package promise checks every change of a message's state, from the facts that the brokers report.
// It knows the exact order and time of each change, so no fault excuses a wrong one.
//
// The Tracker has a plain copy of the replicated state, with one record for each message. It applies
// every committed entry by its own rules, and compares the result with the broker's state. It lives
// outside the brokers, so it outlives restarts and snapshots. Its memory is bounded by the messages
// and keys that are still stored.
//
// An Observer follows what one broker does as a leader. It verifies the reason for each delivery,
// retry, death and expiry, and that the leader's next progress entry records the change. That entry
// binds all later leaders, through the Tracker.
//
//	tracker := promise.New(0)
//	o := tracker.Watch(node, shared) // at every start of a broker
//	breach := o.Observe(now, &fact)  // for each of its facts
//	breach = o.Audit(diskWorks)      // at most four times a second
//
// The checks report these invariants:
//
//   - entry-effect: Each entry changes the messages, keys, settings and counters as it changes
//     the plain copy. A new leader starts from that state.
//   - progress-recorded: A leader's next progress entry has every finish, expiry, failure and
//     delay, and removes no other message.
//   - leases: A message has one holder, whose answers are accepted and nobody else's. Its lease
//     ends on time.
//   - failures: A message fails, dies or is delivered alone exactly when the policy says so.
//     max_retrying holds, and a channel does not pause itself early.
//   - removal-reason: A message expires or is trimmed only for a limit that it exceeds, and is
//     not delivered then. Without faults, it is gone within about 3 s. A delayed message may
//     take a second more for each such message in the history.
//   - in-turn: The message that has waited longest goes first. On an ordered partition, no
//     other delivered message is unfinished.
//   - due-time: A delay is what the policy or the consumer asked for. A message is never early
//     on its group's clock, and in true time by no more than faults have moved the clocks. It
//     does not wait for more than 1.5 s while a consumer has credit and the leader's disk
//     works. A group's clock loses no more time than the faults explain.
//   - attempts: The attempt count continues from the committed one, and rises by exactly 1.
//   - fair-share: A client with credit is not passed over for more than four rounds of
//     deliveries to the channel's other clients. A channel with a waiting message and credit
//     does not stall for 1.5 s while other channels are served. sim/fair_share.go also checks
//     this from the clients' side.
//
// The facts come from leaders, so only the reference model checks the timeouts of relayed
// consumers, the choice of owners, and how a request becomes an entry. Order is not checked on a
// broker with a damaged disk. The checks give up a partition whose private messages from feature
// level 2 could reach another channel. They are off if the brokers do not sync their journals or
// their disks lie.
//
//det:ring0
package promise
