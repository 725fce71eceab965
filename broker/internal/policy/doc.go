// Package policy defines a channel's policy: how often and when a failed message is retried,
// and where it goes afterwards. Users write a policy as JSON, and the replicated state holds
// it in a compact binary form. The table in keys.go describes each key.
//
// # Ranges
//
// max_attempts may be up to 65,535, backoff up to 365 days, backoff_multiplier from 1 to 100,
// jitter from 0 to 1, max_retrying up to 1,000,000 and pause_after_dead up to 100,000. max_backoff
// includes the jitter. If only one of backoff and max_backoff is set, the other is adjusted to
// fit. The dead-letter topic cannot be ephemeral.
//
// A policy with only ordered leaves retries as they are in NSQ. With any other key, max_attempts
// has its default, and the response warns that the channel will pass over a failing message.
//
// A new policy applies from each message's next failure or retry on, and delays that have begun do
// not change.
//
// A policy whose dead letters could come back to their topic, directly or through other policies,
// is refused with DEAD_LETTER_LOOP.
//
// # What counts as a failure
//
// A message fails when its consumer requeues it or lets it time out. A timeout backs off like a
// requeue. These rules hold for RDY, PULL and HTTP, in any mix. Two of them protect the messages
// of a consumer that prefetches more than it can handle within the timeout:
//
//   - A late FIN from the last holder still finishes the message, unless it has been delivered
//     again or has become a dead letter, or the leader has changed. The last allowed timeout makes
//     it a dead letter at once, so max_attempts 1 gets no such protection.
//   - Each timeout halves the number of messages that the connection holds at once, down to one.
//     Timely answers raise that number to the count of its RDY or PULL again.
//
// A restart, a leader change or a lost connection is not a failure, so none of them makes a
// healthy message a dead letter. A message that crashes its consumers does become one, but the
// messages that were prefetched with it do not:
//
//  1. The first time that its consumer disconnects, a message is delivered again at once.
//  2. From the second time on, it waits for its timeout. That is a failure only if the consumer
//     held no other message.
//  3. It is then delivered first and alone, until a consumer answers it: to a connection that
//     holds nothing, and that gets nothing else meanwhile. Its partition waits for such a
//     connection.
//
// Failure counts and delays are replicated within about 20 ms. A leader change can lose the most
// recent failure, in which case the message gets one more attempt, without a delay. It never gets
// fewer than max_attempts.
//
// # HTTP workers
//
// An HTTP worker has no connection whose end shows a crash, or whose window could shrink. The
// broker protects its messages pull by pull instead. When a lease runs out while another message
// of the same pull is unanswered:
//
//   - The timeout is a failure, but never the last one. If it would be, the message is delivered
//     again at once.
//   - From its second failure on, and for its last attempt, the message is delivered first and
//     alone, as above.
//
// Over HTTP, alone means as the only message of a pull, whatever the node's other workers hold.
// The next pulls at that node, two for each partition, also get one message each. A process with
// several pulls at a time counts as several workers.
//
// # NSQ's client libraries
//
// Two defaults of go-nsq would defeat a policy. It requeues with a delay of 90 seconds times the
// attempt count, so the broker ignores that delay unless honor_requeue_delay is set. It also
// finishes a message without calling the handler if its attempt count exceeds MaxAttempts, which
// is 5. The broker therefore reports the number of deliveries only up to max_reported_attempts.
//
// With 0, it reports the true count.
//
// go-nsq also has a backoff of its own, which the broker cannot change: after each failure it
// stops taking any messages, for 2 seconds, then 4, and so on up to 2 minutes, until handlers
// succeed again. Retries can therefore come later than the policy says. To leave backoff to the
// broker, set go-nsq's MaxBackoffDuration to 0.
//
// pynsq backs off in the same way, so one failing message slows all later ones. To avoid that,
// call message.requeue(backoff=False) instead of letting the handler fail, or give the Reader a
// small max_backoff_duration; it must be above 0. Its max_tries corresponds to go-nsq's
// MaxAttempts.
//
// # Dead letters
//
// If a dead letter dies again, its earlier headers are renamed to dead-letter-previous-topic and
// so on. Consumers that have not asked for headers get only the body.
//
// The move is atomic. One log entry finishes the message on its channel and stores the dead
// letter, so no crash leaves it in both places or in neither. Other channels of the topic are not
// affected. An entry belongs to one Raft group, so the dead-letter topic gains a partition in each
// group of the source in which it has none. Consumers receive from all partitions, while /log
// needs partition=N. Publishes never go to an added partition, so no key changes its partition.
//
// A message stays in its channel until it has been moved. It counts toward the depth there, but is
// not delivered again. On a full disk, the move waits, and the node logs dead letters cannot be
// moved yet.
//
// The policy creates the dead-letter topic. If that is deleted, the next dead letter creates it
// again, without channels. A dead letter is stored even if the topic is paused or has reached its
// max_length.
//
// # When many messages fail
//
// The channel can pause itself. With pause_after_dead, a bad release stops the channel instead of
// emptying it into the dead-letter topic. Messages that are in flight at that moment can still
// die. The leader logs pausing a channel because too many of its messages became dead letters. Fix
// the consumers, resume with POST /channel/unpause, and redrive. Each node counts in memory, so a
// node that has just restarted counts from zero.
//
// The number of failed messages is limited. Every checkpoint lists them, at about 22 bytes each,
// and an outage behind the consumers could otherwise turn a whole backlog into failed messages. At
// max_retrying, which is divided evenly among the partitions, the channel delivers only retries,
// and no delayed message that becomes due. The limits of the topic still apply to the waiting
// messages. It delivers new messages again as soon as a failed one is finished or dead. Postponed
// messages count too. Messages in flight can take the count above the limit.
//
// # Adding a key
//
// Add a field to policy.Policy and a row to the table in broker/internal/policy/keys.go, and
// implement the behaviour in broker/internal/delivery. Describe the key in docs/broker/use.md,
// and draw it in run/generator/settings.go.
//
//det:ring0
package policy
