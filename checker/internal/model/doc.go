// Package model is the reference model of Pestle's broker: what the manual lets a client observe.
// Its input is the records of package history/queue. It shares no code with the broker, and treats
// every counter in a response as a claim to check.
//
//	var h model.History
//	err := h.Add(at, record) // for each record, in order
//	report := h.Judge(environment, model.Evidence{})
//
// A client never knows the instant at which something took effect, so the model works with spans
// of time. A request takes effect between its sending and its result, or until the brokers have
// settled if its outcome is unknown. From these spans it derives, in this order:
//
//   - the values that each setting may have had at each time (register.go, topic.go);
//   - each stored copy of a message, and where it came from (copies.go);
//   - each delivery of a copy on a channel, and how it ended (leases.go);
//   - when the channel must have held the copy, and when it may have (stays.go, seeks.go, limits.go).
//
// The files named check_*.go compare what the clients saw with those bounds. Something is required
// only if every possible execution has it, and is a violation only if none has it. A fault widens
// the spans that it touches (incidents.go, timing.go), and switches no rule off.
//
// The model judges the records of a round together, because later records often say what an earlier
// request did. Rounds share no topic, so a long run needs one History at a time.
//
// # Allowances
//
// The simulator records the longest delays of its network, disks and timers that no fault
// explains. The model adds them up along the broker's steps (shrinkTo in timing.go), up to these
// limits. A history without such records gets the limits themselves.
//
//   - For data between a client and a leader: at most 0.1 s in simulation, and 0.5 s with real
//     processes.
//   - Until every node has applied an answer: at most 0.5 s in simulation, and 1 s with real
//     processes.
//   - For an idle consumer to get a waiting message: at most 1 s in simulation, and 3 s with real
//     processes.
//   - For the effects of a fault or election to end: at most 1 s in simulation, and 2 s with real
//     processes.
//
// One sum is not limited: the age of the state from which a delivery may come. In a run that loses
// packets without a fault, a leader sends a lost delivery again, and it may then arrive more than
// 0.1 s after a seek or a pause.
//
// # What a fault affects
//
// The simulator also records the leader of each Raft group, and the group of each partition. A
// fault therefore widens only the checks that it can reach; incidents.go has the rules.
//
// A campaign prints the share of the retry and ownership checks that faults made exempt. A retry
// is exempt if the leader may have forgotten the delivery before the retry was due. A message
// whose connection has ended is due at once, so its retry usually counts as checked.
//
// # Long runs
//
// The generator works in rounds of 3 minutes, each with newly drawn topics. At the end of a round,
// it works off the backlog, lists what is left, and deletes the topics. The model keeps all
// records until then, checks the round, and keeps only its findings and counts.
//
// # Guarantees and their checks
//
// The files check_*.go check each guarantee of the manual under these cause codes.
//
// Topics and channels:
//
//   - A message leaves a channel only by a finish, a limit or a request (message-unaccounted,
//     message-passed-over).
//   - Every existing channel gets it, or else the first one; later channels do not
//     (channel-skipped, older-than-channel).
//   - A refused publish stores nothing (message-never-sent).
//   - A finished message does not return (finished-message-returned).
//   - Emptying and deleting discard messages (discarded-message-returned).
//   - A pause stops delivery (delivered-despite-pause).
//   - A due message reaches an idle consumer, at any node (delivery-stalled,
//     messages-never-settled).
//   - A connection holds at most its RDY count (delivered-over-limit).
//
// Partitions:
//
//   - The ID, timestamp, key and headers stay the same (message-altered).
//   - The parameter or the key's hash selects the partition, also after growth
//     (stored-in-wrong-partition, key-in-two-partitions).
//   - Messages are stored in the order of their acks, connection or batch (key-out-of-order).
//   - An idempotency key stores one copy and returns its ID, for its window and no longer
//     (message-stored-twice, wrong-duplicate).
//   - An unfinished message holds up its ordered partition (key-out-of-order).
//   - An ordered partition has one owner and one message in flight (two-owners, owner-changed).
//   - Clients get equal shares, and a timeout moves the partition (uneven-shares,
//     owner-kept-after-timeout).
//
// Retries:
//
//   - Timeouts, TOUCH, requeue delays and backoff are kept (retried-early, delivery-stalled).
//   - A message dies after max_attempts failures (retried-too-often, dead-too-soon).
//   - Attempts count deliveries, up to max_reported_attempts (wrong-attempt-count).
//   - A timely answer and the last holder's late FIN succeed (wrongly-refused).
//   - Each timeout halves the window, also with PULL (delivered-over-limit).
//   - No message dies of a timeout that it shares with others of its HTTP pull (dead-too-soon).
//   - A receipt is void once another consumer has had the message (wrongly-accepted).
//   - A death and a redrive are atomic (message-unaccounted, message-counted-twice,
//     message-stored-twice).
//   - A dead letter is in the policy's topic, with true headers (wrong-dead-letter).
//   - A redrive returns all earlier dead letters and no later one, to their partition, at its
//     rate (wrong-redrive).
//   - A redriven or private message reaches no other channel (private-message-leaked).
//   - max_retrying and pause_after_dead stop deliveries (delivered-over-limit,
//     delivered-despite-pause).
//
// Retention:
//
//   - No limit removes a message early (message-unaccounted, delivery-stalled, wrong-count).
//   - A message that is too old is not delivered, and expires (expired-message-delivered,
//     wrong-count).
//   - max_length refuses exactly what does not fit, or drops messages (wrongly-refused,
//     wrongly-accepted, wrong-count).
//   - A seek replays every stored message from its position on (retained-message-not-replayed).
//   - A seek backwards keeps earlier messages, and one forwards skips them (message-unaccounted,
//     discarded-message-returned).
//   - A delayed message is never early (delivered-before-due).
//   - A cancelled or deleted message stays gone (removed-message-delivered).
//   - Peek and /log list what is there, in order (wrong-listing).
//
// Additions to the protocol, and queues over HTTP:
//
//   - A rejected message dies at once, with its consumer's error (retried-too-often,
//     wrong-dead-letter, wrongly-refused).
//   - A postponement keeps its delay, and is no failure (retried-early, dead-too-soon).
//   - A pull gets at most its count, lasts as long as it should, and is refused on an ordered
//     channel (delivered-over-limit, delivery-stalled, wrongly-refused, wrongly-accepted).
//   - A connection that holds its max_in_flight_bytes gets nothing (delivered-over-limit).
//
// The HTTP API:
//
//   - An error code matches the state, and a malformed request is refused (wrongly-refused,
//     wrongly-accepted).
//   - Policies, limits, pauses and channels read back as they were set (wrong-setting).
//   - Depths and the counts of removed messages are true (wrong-count).
//
// # Limits
//
//   - With real processes, a fault on any broker widens the spans of all partitions, because the
//     records do not name their leaders.
//   - A closed connection may have received messages that its consumer never read. Each adds
//     possible failures to the messages of its channel.
//   - These are not checked: that max_bytes discards enough, that drop_oldest spares unused RDY,
//     which dead letters a redrive with ids takes, how fast the window grows after timeouts, the
//     share that sampling delivers, and the metrics.
//   - A delayed message may stay retained a second longer for each other delayed message of its
//     partition.
//   - An HTTP worker of the generator never uses a receipt after it has received the message again
//     itself.
//   - With real processes below feature level 4, pulls are not checked for late finishes, windows
//     and deaths in a batch. Those rules need release 0.5.0, and only level 4 proves that the
//     brokers have it.
//   - pestle replay --message cannot trace a message of a side topic. The report lists its
//     deliveries.
//   - No side topic lives longer than a round.
//   - The memory of a simulated run still grows with the main workload: with its backlog, its
//     state files, and the history of a producer that a fault restarts.
//   - If a fault is active while a round is listed, a missing dead letter or redriven copy is not
//     reported, because it may have moved between two listings. If the listing broker restarts or
//     has damaged data then, no missing message is.
//
// # Extending it
//
// A new answer of consumers is a row in meaningOf (answers.go). A new request is a case in
// topic.go, and a new way to leave a channel belongs in both findPossibleExits and findSureExit
// (stays.go). Give each rule a violating and a legal history in rules_test.go, a cause in a
// property, and a line above.
package model
