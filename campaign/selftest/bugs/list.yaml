# The bugs that can be planted in the broker. NAME.patch holds the change, and this
# list describes its effect. When the broker changes, update the patch so that it
# makes the same mistake. After editing this list, regenerate campaign/selftest/README.md:
#   .ci/run fix
#
#   does:   what goes wrong, and when
#   effect: harmful (the default); harmless, if any violation would be a false
#           positive; or unrepeatable, if the change only makes runs nondeterministic
#   world:  the world in which the bug can be detected (default: sim)
#   sample: true for the bugs that selftest --quick searches for
#   missed: why campaigns do not find the bug
#
# A name that starts with "reverted-" is a real bug: its patch undoes a fix.

- name: ack-before-fsync
  class: durability
  sample: true
  does: >-
    An entry counts as committed before its batch is synced. The most recently acknowledged
    messages are lost in a power loss.

- name: directory-not-synced
  class: durability
  does: >-
    The data directory is not synced after a journal file is created. A power loss can remove the
    file, with the acknowledged messages in it.

- name: recycled-header-not-synced
  class: durability
  does: >-
    A recycled journal file gets its new name before its new header is synced. After a power loss
    the broker refuses to start.

- name: removed-file-stays-open
  class: memory
  does: >-
    A journal file is not closed when it is removed. The deleted file keeps its descriptor and its
    disk space.

- name: evicted-file-stays-open
  class: memory
  does: >-
    A journal file that leaves the cache of open files is not closed. The broker runs out of
    descriptors when its journal is large.

- name: fsync-error-ignored
  class: durability
  does: >-
    A failed journal sync is treated as a success. Messages acknowledged after it are lost in
    the next power loss, or the broker refuses to start.

- name: torn-tail-accepted
  class: durability
  does: >-
    Recovery accepts a torn batch as complete. After a power loss a message is corrupted, or the
    broker refuses to start.

- name: finish-lost-at-recovery
  class: durability
  sample: true
  does: >-
    Recovery ignores the finishes recorded since the start of the oldest journal file. Those
    messages are redelivered after every restart.

- name: stale-records-replayed
  class: durability
  does: >-
    Records from a journal file's previous use are read as current. A restart brings back old
    entries, or fails.

- name: moved-before-durable
  class: durability
  does: >-
    Compaction points to a message's new location before that copy is written. The message
    cannot be read, is treated as damaged, and is never delivered.

- name: file-reused-before-finishes-durable
  class: durability
  does: >-
    A journal file is reused before the finishes of its last messages are durable. After a power
    loss those messages are unfinished but missing, and the broker refuses to start.

- name: torn-tail-not-wiped
  class: durability
  does: >-
    Recovery does not erase the torn end of the journal. After a second crash, a fragment of it
    can follow newer batches and be read as valid, or the broker refuses to start.

- name: batch-at-file-end-cut
  class: durability
  does: >-
    A batch that ends exactly at the end of its journal file is treated as torn. After a message
    or state record larger than a file, the next start loses it or fails.

- name: last-finishes-not-written
  class: durability
  does: >-
    Finishes that arrive while earlier ones are being written wait until 32 have accumulated.
    Once a queue is empty, up to 31 finished messages are redelivered after a crash, however old
    they are.

- name: damaged-message-not-repaired
  class: durability
  does: >-
    A leader that reads a damaged body from its disk drops the message, although other nodes
    have intact copies. An acknowledged message is never delivered.

- name: minority-ack
  class: replication
  sample: true
  does: >-
    A leader acknowledges a publish that is only in its own journal. If it fails, the message is
    lost.

- name: vote-forgotten
  class: replication
  does: >-
    Votes are not persisted. A node that restarts during an election votes twice in one term, so
    the term can have two leaders and acknowledged messages are overwritten.

- name: term-forgotten
  class: replication
  does: >-
    A node persists the term of its last entry instead of its current term. After a restart it
    votes again in a term in which it has already voted.

- name: truncation-forgotten
  class: replication
  does: >-
    After a restart, a follower restores entries that a new leader had overwritten. The nodes
    disagree about what is stored.

- name: head-ahead-of-log
  class: replication
  does: >-
    The state at the start of a journal file marks all entries as committed, including those
    that no majority has. After a restart the node delivers messages that were never
    acknowledged and are later rolled back.

- name: prior-term-commit
  class: replication
  does: >-
    A leader commits entries of an earlier term as soon as a majority has them. The next leader
    can still overwrite them, which loses delivered or acknowledged messages.

- name: forwarded-twice-taken
  class: replication
  sample: true
  does: >-
    A leader accepts a forwarded publish that it has already accepted. If a response between
    nodes is late or lost, the message is stored twice.

- name: wiped-node-votes
  class: replication
  does: >-
    A node that has lost its data continues under its old id. It votes for leaders that lack
    entries it had acknowledged, and acknowledged messages are lost.

- name: leader-never-steps-down
  class: replication
  does: >-
    A leader that has lost contact with a majority does not step down. Its clients' publishes
    all time out, and its consumers receive messages that others have already finished.

- name: forwarded-publish-acked-on-receipt
  class: replication
  does: >-
    A node answers OK to a forwarded publish as soon as the leader has received it. If that
    leader fails immediately, an acknowledged message is lost.

- name: snapshot-taken-one-body-short
  class: replication
  does: >-
    A node installs a snapshot while one message body is still missing. If it later becomes
    leader, it never delivers that message.

- name: deferral-lost-in-snapshot
  class: replication
  does: >-
    A node that has caught up from a snapshot does not know when deferred messages are due. As
    leader, it delivers them immediately.

- name: lost-snapshot-not-sent-again
  class: replication
  does: >-
    A follower that fails while receiving a snapshot is never sent another. It stays behind
    until the leader changes, and the next node failure stops the cluster.

- name: replacement-votes-too-early
  class: replication
  does: >-
    A replacement node becomes a voter before it has any data. Until it has caught up, one more
    failure stops all publishes.

- name: ready-overrun
  class: delivery
  sample: true
  does: >-
    A consumer gets one message more than its RDY allows.

- name: timeout-is-no-attempt
  class: delivery
  does: >-
    A delivery that timed out is not counted as an attempt. A message that crashes its consumer
    is redelivered with attempts 1 forever, so no client gives up on it.

- name: attempts-forgotten-at-restart
  class: delivery
  does: >-
    Delivery counts are missing from snapshots and from the state at the start of a journal
    file. They reset after a restart or failover, so no client gives up on a message that
    crashes its consumer.

- name: second-requeue-keeps-first-due-time
  class: delivery
  does: >-
    Every node keeps the due time of a message's first requeue and ignores later ones. After a
    restart or failover, a message that was requeued twice is delivered early.

- name: second-attempt-not-replicated
  class: delivery
  does: >-
    The leader replicates attempt counts only from 3 on. After a restart or failover, a message
    that was delivered twice is delivered as attempt 2 again.

- name: requeue-delay-doubled-at-failover
  class: delivery
  does: >-
    A new leader adds the remaining delay of a requeued message to its due time. After a restart
    or failover, requeued messages are late.

- name: first-consumer-takes-all
  class: delivery
  does: >-
    A consumer keeps its turn after a delivery. While it has credit, the other consumers of the
    channel get nothing.

- name: backoff-grows-one-failure-late
  class: delivery
  does: >-
    The wait after a message's second failure is the same as after its first, so retries come
    earlier than the policy says.

- name: retry-is-overtaken-on-ordered-channel
  class: delivery
  does: >-
    An ordered channel goes on while a requeued message waits, so later messages with the same key
    overtake it.

- name: new-channel-gets-retained-messages
  class: delivery
  does: >-
    A new channel of a topic with retention starts at the oldest retained message, and delivers
    messages that were published before it existed.

- name: retention-ends-at-half-its-age
  class: durability
  does: >-
    Finished messages are discarded after half of the retention period, and are missing from a
    replay.

- name: cancelled-message-is-replayed
  class: delivery
  does: >-
    A cancelled or deleted message stays in a topic's retained history, and a replay delivers it.

- name: ordered-partition-changes-owner
  class: delivery
  does: >-
    The consumers of an ordered channel take turns at a partition's messages, so the partition has
    no lasting owner.

- name: redriven-message-stays-dead
  class: delivery
  does: >-
    A redrive copies a dead letter back to its channel, but leaves it in the dead-letter topic.
    The message is then both finished and dead.

- name: requeue-delay-forgotten-at-restart
  class: delivery
  does: >-
    Requeue delays are missing from snapshots and from the state at the start of a journal file.
    After a restart or failover, requeued messages are delivered immediately.

- name: unsent-delivery-counted
  class: delivery
  does: >-
    A delivery that is cancelled before it was sent counts as an attempt. Clients with an
    attempt limit discard messages too early.

- name: returned-message-loses-place
  class: delivery
  does: >-
    The in-flight messages of a disconnected consumer go to the back of the queue instead of the
    front. On an ordered channel, later messages overtake them.

- name: touch-extends-nothing
  class: delivery
  does: >-
    TOUCH is accepted but does not extend the timeout. A message that is still being processed
    is also delivered to another consumer.

- name: first-channel-begins-empty
  class: delivery
  does: >-
    A topic's first channel receives only messages published after its creation. Messages
    acknowledged before the first consumer arrived are never delivered.

- name: relayed-requeue-loses-its-delay
  class: delivery
  does: >-
    A message that a consumer at a follower requeues with a delay is redelivered at once.

- name: held-messages-forgotten-with-the-leader
  class: delivery
  does: >-
    After a leader change, a follower forgets the messages that its consumers hold. They get
    more messages than their RDY allows, and their FINs fail.

- name: consumer-kept-after-lead-lost
  class: delivery
  does: >-
    A node that loses leadership keeps its consumer connections and their in-flight messages.
    When it leads again, those messages still count against RDY, so the consumers receive fewer
    messages or none.

- name: largest-message-refused
  class: protocol
  does: >-
    A message of exactly the maximum size is refused, and the connection is closed.

- name: mpub-tail-dropped
  class: protocol
  sample: true
  does: >-
    Only the first 64 messages of a larger MPUB are stored, but the response is OK.

- name: waiting-publish-overwritten
  class: protocol
  does: >-
    A publish that waits for its topic to be created shares a buffer with the client's next
    input. The first messages of a new topic are corrupted.

- name: answer-to-oldest-request
  class: protocol
  does: >-
    A response goes to the oldest waiting command even if it belongs to a later one. If one of
    several pipelined publishes is refused, the client sees the error on the wrong publish.

- name: ready-zero-ignored
  class: protocol
  does: >-
    RDY 0 is accepted but has no effect. A consumer that backs off still receives messages.

- name: messages-after-close-wait
  class: protocol
  does: >-
    A consumer that has sent CLS receives more messages after CLOSE_WAIT. It drops them, which
    delays them by a full message timeout.

- name: input-buffer-reused
  class: protocol
  world: process
  does: >-
    A connection reads into a buffer that the broker has not processed yet. Under load, commands
    and messages are corrupted.

- name: http-deferral-ignored
  class: protocol
  world: process
  does: >-
    A deferred message that is published over HTTP is delivered immediately.

- name: lease-forgotten
  class: clock
  sample: true
  does: >-
    A delivery never times out while its consumer is connected. A message that the consumer
    never answers is stuck.

- name: negotiated-timeout-ignored
  class: clock
  does: >-
    The broker confirms the message timeout that a client requests, but uses the default of one
    minute.

- name: deferral-dropped-at-restart
  class: clock
  sample: true
  does: >-
    After a restart or failover, deferred messages are delivered immediately.

- name: shorter-deferral-waits
  class: clock
  does: >-
    A deferred message that is due before all others does not reset the timer. It is delivered
    when the next one is due, which can be an hour late.

- name: follower-clock-only-forward
  class: clock
  does: >-
    Followers ignore a leader's clock if it is behind their own. After a failover, deferred
    messages are delivered early.

- name: restart-follows-wall-clock-back
  class: clock
  does: >-
    If the wall clock is set back while a broker is down, the log's clock goes back too.
    Deferred messages are late by the same amount.

- name: deferral-due-unnoticed
  class: liveness
  does: >-
    A deferred or requeued message that becomes due is not delivered until another event occurs
    on its channel. On an idle topic it waits for the next publish.

- name: ready-unnoticed
  class: liveness
  sample: true
  does: >-
    A consumer that sends RDY receives nothing until another event occurs on its channel. On an
    idle topic, stored messages wait for the next publish.

- name: slow-reader-forgotten
  class: liveness
  does: >-
    A consumer whose output buffer was briefly full receives nothing more until another event
    occurs on its channel.

- name: full-disk-tried-again-once
  class: liveness
  does: >-
    If the disk stays full for more than a second, the broker stops checking for free space. It
    refuses every publish forever, even after all queues are empty.

- name: read-only-for-ever
  class: liveness
  sample: true
  does: >-
    A node that had no quorum for more than two seconds refuses publishes until it is restarted,
    even after the quorum returns.

- name: forwarding-numbers-go-on
  class: liveness
  does: >-
    A node does not reset its forwarding sequence numbers for a new leader, which waits for the
    first number. After a failover, publishes at that node time out.

- name: lost-forward-repeated-once
  class: liveness
  does: >-
    A node resends lost forwarded publishes only once per term. After a second loss, all
    publishes at that node time out until the leader changes.

- name: quiet-client-disconnected
  class: liveness
  does: >-
    A heartbeat response does not count as activity. An idle consumer is disconnected every
    minute.

- name: returning-node-deposes-leader
  class: liveness
  does: >-
    A node that returns from a partition forces a new election. Every short outage of one link
    stops publishes for the duration of an election.

- name: acked-publish-remembered
  class: memory
  does: >-
    The bookkeeping for a publish is kept after it is acknowledged. Memory grows with every
    message that the broker has ever accepted.

- name: follower-log-untrimmed
  class: memory
  does: >-
    Only leaders trim their in-memory log. A follower's memory grows with every message.

- name: closed-connection-remembered
  class: memory
  does: >-
    Connections that the broker has closed are never released. Short-lived clients fill its
    memory and its statistics.

- name: deferral-keeps-files
  class: memory
  does: >-
    Compaction does not move deferred messages out of old journal files. A message that is due
    in an hour pins every file written meanwhile, and the disk fills.

- name: withdrawn-publish-cuts-another
  class: protocol
  does: >-
    When two publishes are cancelled from a batch that is waiting for a leader, the second
    removes bytes of a neighbouring message, which is stored corrupted.

- name: late-requeue-taken
  class: delivery
  does: >-
    A REQ that arrives after the message has timed out is accepted. The message is queued twice,
    and the broker stops when it is finished twice.

- name: message-between-pieces-skipped
  class: replication
  does: >-
    During catch-up, the message at the end of a full chunk is skipped. If the node later
    becomes leader, it never delivers that message.

- name: second-state-half-read
  class: replication
  does: >-
    A node that receives a newer snapshot during catch-up does not fetch the new messages of
    topics that it had already completed. If it later becomes leader, it never delivers them.

- name: catch-up-asks-only-one
  class: replication
  does: >-
    A node that is catching up always asks the same peer. If that peer is down, the node stays
    behind until it returns, and the next failure stops the cluster.

- name: hanging-disk-keeps-the-lead
  class: liveness
  does: >-
    A leader whose disk hangs keeps its leadership. All publishes wait for that disk, although
    two other nodes are healthy.

- name: pause-forgotten-at-restart
  class: delivery
  does: >-
    A channel's paused flag is missing from snapshots and from the state at the start of a
    journal file. The channel resumes delivery after a restart or failover.

- name: unpause-unnoticed
  class: liveness
  does: >-
    An unpaused channel delivers nothing until another event occurs on it. On an idle topic,
    stored messages wait for the next publish.

- name: channel-of-paused-topic-begins-late
  class: delivery
  does: >-
    A second channel that is created while its topic is paused receives only later messages.
    Those published earlier in the pause reach only the first channel.

- name: emptied-channel-keeps-files
  class: memory
  does: >-
    The messages of an emptied channel are never removed from disk. The disk fills even if the
    backlog is small.

- name: largest-batch-refused
  class: protocol
  does: >-
    An MPUB of exactly the maximum size is refused, and the connection is closed.

- name: touch-helps-once
  class: clock
  does: >-
    TOUCH extends a delivery to at most twice its timeout. A message that takes longer is
    delivered to another consumer, however often it is touched.

- name: client-without-heartbeats-disconnected
  class: protocol
  does: >-
    A producer that has disabled heartbeats is disconnected after a minute without a publish.

- name: ephemeral-channel-goes-too-early
  class: delivery
  does: >-
    An ephemeral channel is deleted when the first of its consumers at a node leaves. The others
    are disconnected, and their backlog is lost.

- name: deferral-of-a-neighbour
  class: clock
  does: >-
    Publishes that arrive together share one deferral. Some messages are delayed although they
    were not deferred, and some deferred ones are delivered immediately.

- name: depth-counts-deferred
  class: protocol
  does: >-
    A channel's depth includes deferred messages. An autoscaler starts consumers needlessly, and
    the queue never appears empty.

- name: forward-counts-as-taken-for-ever
  class: liveness
  does: >-
    A forwarded publish that one leader accepted is assumed to have reached the next leader too.
    If it is lost on the way there, all publishes at the forwarding node time out.
  missed: >-
    Rarely triggered: a forwarded publish must be lost on its way to a new leader.

- name: first-delivery-counts-twice
  class: delivery
  does: >-
    After a restart or failover, the first undelivered message arrives with attempts 2. Clients
    treat it as a message that has failed before.

- name: long-deferral-wraps
  class: clock
  does: >-
    A deferral of more than 35 minutes overflows an integer. The message is delivered
    immediately.

- name: read-retry-unnoticed
  class: liveness
  does: >-
    After a failed disk read, a channel waits one second but is never woken. It delivers nothing
    until another event occurs on it.

- name: stop-forgets-last-finishes
  class: durability
  does: >-
    A graceful stop does not persist the most recent finishes. Those messages are redelivered
    after the restart.

- name: timeout-behind-last-forgotten
  class: clock
  does: >-
    If the newest of several deliveries is finished first, later deliveries get no timeout. A
    message that the consumer then never answers is stuck while it stays connected.

- name: http-last-line-dropped
  class: protocol
  world: process
  does: >-
    A newline-separated HTTP publish loses its last message if that has no trailing newline. The
    response is still OK.

- name: map-order
  class: determinism
  effect: unrepeatable
  does: >-
    A stop closes the connections in random order. No client is harmed, but the run is not
    reproducible.

- name: deleted-channel-keeps-files
  class: memory
  does: >-
    The backlog of a deleted channel is never removed from disk.

- name: deleted-topic-stays-stored
  class: memory
  does: >-
    The messages of a deleted topic stay on disk until the leader changes.

- name: highest-ready-refused
  class: protocol
  does: >-
    A consumer that sends the maximum allowed RDY count is refused and disconnected.

- name: too-large-message-taken
  class: protocol
  does: >-
    A message that is one byte over the size limit is stored.

- name: resumed-topic-forgets-deferrals
  class: delivery
  does: >-
    Deferred messages that are published to a paused topic are not delivered after it is
    unpaused, until the leader changes.

- name: finish-of-another-taken
  class: delivery
  does: >-
    A FIN that arrives after the timeout finishes the message, although another consumer is
    processing it by then. If that consumer fails, the message is lost.

- name: emptied-channel-keeps-deferrals
  class: delivery
  does: >-
    Emptying a channel does not remove its deferred messages, which are delivered when they are
    due.

- name: finishes-gathered-longer
  class: durability
  effect: harmless
  does: >-
    Finishes are persisted after 30 ms or 384 changes, instead of 20 ms or 256.

- name: next-file-made-later
  class: durability
  effect: harmless
  does: >-
    The next journal file is created when the current one is five eighths full, instead of half
    full.

- name: smaller-messages-between-nodes
  class: replication
  effect: harmless
  does: >-
    A leader sends entries in messages of at most 16 KiB instead of 1 MiB, and a snapshot in
    chunks of 16 messages instead of 512.

- name: consumers-served-backwards
  class: delivery
  effect: harmless
  does: >-
    New consumers of a channel are served before the older ones.

- name: equal-timers-backwards
  class: clock
  effect: harmless
  sample: true
  does: >-
    Timers that are due in the same nanosecond fire in reverse order.

- name: offsets-counted-anew
  class: memory
  effect: harmless
  does: >-
    A refactoring: a channel's finished messages are counted by summing ranges in a different
    way, with the same result.

- name: publishes-not-gathered
  class: replication
  effect: harmless
  does: >-
    Each publish gets its own log entry, even if several arrive together.

- name: heartbeats-twice-as-often
  class: protocol
  effect: harmless
  does: >-
    The broker sends heartbeats twice as often as negotiated.

- name: less-on-its-way-to-a-consumer
  class: delivery
  effect: harmless
  does: >-
    A consumer's output buffer is limited to 8 KiB instead of 64 KiB.

- name: ready-after-close-refused
  class: protocol
  does: >-
    A consumer that sends RDY after CLS is disconnected. The messages that it is processing are
    also delivered to others.

- name: late-touch-ends-the-connection
  class: protocol
  does: >-
    A TOUCH that arrives after the message has timed out is treated as a fatal error, which
    closes the connection.

- name: longest-name-refused
  class: protocol
  does: >-
    A topic or channel name of exactly the maximum length is refused.

- name: heartbeat-interval-ignored
  class: protocol
  does: >-
    The broker confirms the heartbeat interval that a client requests, but uses its default.
    Clients that requested a shorter one conclude that the broker is dead.

- name: requeue-counts-from-the-ledger
  class: delivery
  does: >-
    After a REQ, the attempt count continues from the persisted value, which lacks the latest
    attempts. Clients give up on a failing message late, or never.

- name: channel-of-before-the-snapshot
  class: replication
  does: >-
    A node that has caught up from a snapshot keeps its channels' earlier progress. As leader,
    it redelivers finished messages.

- name: taken-back-bytes-stay-owed
  class: liveness
  does: >-
    The bytes of a delivery that is cancelled before it was sent count against the consumer's
    output buffer forever. Eventually the consumer receives nothing more.

- name: restarted-node-keeps-its-join
  class: liveness
  does: >-
    A restarted node does not rejoin an ephemeral channel. Its consumers wait forever.

- name: ephemeral-channel-outlives-its-clients
  class: memory
  does: >-
    An ephemeral channel survives for two minutes after its last consumer leaves. A new consumer
    then receives messages that should have been dropped.

- name: after-the-last-channel-all-is-kept
  class: durability
  does: >-
    After a topic's last channel is deleted, the next channel starts at the topic's first
    message, which is no longer stored. The broker refuses to start the next time.

- name: emptied-topic-stays-held
  class: delivery
  does: >-
    A topic that is emptied while paused keeps its pause position, so the discarded messages
    count as not yet published.

- name: drained-node-leads-again
  class: replication
  does: >-
    A node's drained flag is missing from snapshots and from the state at the start of a journal
    file. After a restart it becomes leader again during its maintenance.

- name: emptied-channel-takes-held-messages
  class: delivery
  does: >-
    Emptying a channel while its topic is paused also discards the messages that the topic is
    holding back for it.

- name: forwarded-publish-said-unwritten
  class: replication
  does: >-
    A forwarded publish that got no response from the leader is reported as definitely not
    stored. The client retries, and the message is stored twice.

- name: last-deferral-out-of-order
  class: clock
  does: >-
    The last two messages in the deferred queue can be in the wrong order. The one that is due
    first is delivered late.

- name: busy-consumer-disconnected
  class: liveness
  does: >-
    A consumer whose output buffer is never empty is disconnected after one heartbeat interval,
    however fast it reads.
  missed: >-
    Rarely triggered: a consumer's output buffer must stay non-empty for a whole heartbeat
    interval.

- name: touch-gives-the-default-timeout
  class: delivery
  does: >-
    TOUCH extends a delivery by the default timeout of one minute instead of the negotiated one.
    A message that the consumer then never answers is redelivered late.

- name: stopping-node-keeps-the-lead
  class: liveness
  does: >-
    A node that stops gracefully does not transfer its leadership. Publishes wait for an
    election at every step of a rolling restart.

- name: topic-without-channels-seems-empty
  class: protocol
  does: >-
    A topic without channels reports depth 0 regardless of its backlog, so monitoring misses it.

- name: finished-attempts-remembered
  class: memory
  does: >-
    Delivery counts are kept after a message is finished. Memory, and the state at the start of
    each journal file, grow with every message that was ever redelivered.

- name: once-full-disk-stays-full
  class: liveness
  does: >-
    Peers still consider a node's disk full after space was freed. If another node fails or has
    had a full disk too, every publish is refused although a majority has space.

- name: caught-up-node-refuses-restart
  class: durability
  does: >-
    A node that catches up from a snapshot does not record that some messages are absent because
    they were finished meanwhile. If it restarts soon after, it considers them lost and refuses
    to start.

- name: deleted-topic-stalls-catch-up
  class: replication
  does: >-
    If a topic is deleted while a node fetches its messages for a snapshot, the node gets no
    response. It stays behind until the leader changes, and the next node failure stops the
    cluster.

- name: busy-leader-turns-read-only
  class: liveness
  does: >-
    A leader that always has an uncommitted entry concludes that it has no quorum, although
    entries keep committing. Under steady load or with slow disks, it refuses publishes.

- name: finishes-move-the-clock-ahead
  class: clock
  does: >-
    After a restart, the time between the last publish and the last finish is counted twice.
    Deferred messages are delivered early by that amount.

- name: finishes-behind-an-emptying-refused
  class: durability
  does: >-
    A fully delivered channel is emptied while its last finishes are being persisted, and they
    can no longer be applied. All nodes go into quarantine; a single broker exits and never
    starts again.

- name: replaced-node-keeps-its-ephemeral-channels
  class: memory
  world: process
  does: >-
    An ephemeral channel that had consumers at a replaced node is never deleted. It accumulates
    every later message until the disk is full.

- name: lead-offered-to-a-dead-node
  class: liveness
  does: >-
    A leader that must step down, because it is drained or its disk hangs, can choose a
    successor that is down. On a topic that has been idle since then, it retries forever and
    accepts no publishes.
  missed: >-
    Rarely triggered: a broker must transfer leadership of an idle topic while another broker is
    down.

- name: new-topic-dropped-by-old-leader
  class: replication
  does: >-
    The metadata leader is paused, another node takes over, and a topic is created. If the old
    leader resumes and sees the topic's messages first, it treats the topic as deleted.
    Acknowledged messages are lost, and the topic accepts no publishes.

- name: old-deferrals-forgotten-at-restart
  class: durability
  does: >-
    After a restart, long sequences of deferred messages that are stored before the last three
    journal files are never delivered.

- name: finished-while-moved-keeps-files
  class: memory
  does: >-
    A message that is finished while compaction moves it pins its new journal file, and every
    later one. The disk fills until the broker is restarted.

- name: pausing-twice-lets-messages-out
  class: delivery
  does: >-
    Pausing a topic that is already paused releases the messages that it held back. The deferred
    ones among them are not delivered until the leader changes.

- name: timed-out-message-goes-first
  class: delivery
  does: >-
    A message that has timed out stays at the front of the queue. If consumers never finish it,
    it is redelivered forever and blocks all later messages.
  missed: >-
    Not checked: the workload's consumers eventually finish every message, so the later messages
    are only delayed.

- name: unreadable-message-asked-for-once
  class: liveness
  does: >-
    A leader that cannot read a message requests it from one peer, once. Without a response the
    channel stalls for at least 15 minutes and then drops the message, although other nodes have
    it.
  missed: >-
    Rarely triggered: the leader's copy must be damaged while the peer that it asks is
    unavailable.

- name: clock-set-ahead-while-idle
  class: clock
  does: >-
    If the wall clock jumps ahead while a broker is idle, and the broker is then killed, the
    next start counts the jump as elapsed time. Deferred messages are delivered early.
  missed: >-
    Rarely triggered: the clock must jump while nothing is being written, and the broker must
    then be killed.

- name: client-joins-a-leaving-channel
  class: delivery
  does: >-
    A client that subscribes to an ephemeral channel just after its last consumer left joins the
    channel that is being deleted. It is disconnected immediately, and the messages published
    since its OK are lost.

- name: message-before-its-subscription
  class: protocol
  does: >-
    A client that pipelines a publish and a SUB on one connection can receive its first messages
    before the OK to either command.

- name: waiting-message-keeps-later-places
  class: memory
  does: >-
    While one message stays in memory, for example on a topic without consumers, the broker
    keeps a slot for every later message. Memory grows with every message.
  missed: >-
    Not checked: 20 bytes per message stay within the memory that is allowed for logs and
    caches.

- name: gone-channel-remembered
  class: memory
  does: >-
    A node keeps its local state for a channel that was deleted or lost its last ephemeral
    consumer. Clients that each use their own ephemeral channel fill its memory.

- name: http-upload-cut-at-the-limit
  class: protocol
  world: process
  does: >-
    An oversized HTTP publish without a Content-Length is truncated at the limit, stored and
    answered with OK, instead of being refused.

- name: timers-follow-the-wall-clock
  class: clock
  world: process
  does: >-
    All broker timers use the wall clock. If it jumps ahead, deliveries time out and clients are
    disconnected. If it jumps back, no timer fires until it has caught up.

- name: http-uploads-stay-counted
  class: liveness
  world: process
  does: >-
    HTTP publishes over 16 KiB count against the input budget forever. After 64 MiB of them,
    large publishes are accepted only one at a time, and not at all once a client has aborted an
    upload.
  missed: >-
    Never triggered: between two restarts of a broker, `over-http` uploads far less than 64 MiB
    in publishes of that size.

- name: deferred-in-backlog-never-delivered
  class: delivery
  does: >-
    A deferred message in the middle of a backlog is dropped from the in-memory index without
    being written to an index page. It is treated as damaged and never delivered.

- name: lone-unfinished-message-forgotten
  class: durability
  does: >-
    A single unfinished message in a backlog is dropped from the index when the next one is
    finished. It is never redelivered, or the broker crashes when it tries.

- name: finished-gaps-listed-as-messages
  class: durability
  does: >-
    Waiting messages with finished ones between them are indexed as one contiguous range. Their
    journal file is miscounted, so it is removed while some still wait, or the broker crashes.

- name: deliveries-count-as-failures
  class: delivery
  does: >-
    A channel's policy counts every delivery as a failure. After a failover or a disconnect, a
    message becomes a dead letter before it has used up its attempts.

- name: failures-forgotten-at-failover
  class: delivery
  does: >-
    A new leader ignores the replicated failure counts. A message's backoff starts again, and it
    gets more attempts than the policy allows.

- name: catch-up-skips-first-of-page
  class: replication
  does: >-
    A node that catches up on a backlog misses the first message of each index page that was
    read from disk. If it becomes leader, those messages are never delivered.

- name: catch-up-drops-messages-at-seam
  class: replication
  does: >-
    A node that installs a snapshot drops the fetched messages that directly follow its own. If
    it becomes leader, up to 63 acknowledged messages are never delivered.

- name: channel-silent-after-lead-returns
  class: liveness
  does: >-
    A node that loses leadership while reading an index page waits for that page forever. When
    it leads again, the channel delivers nothing.
  missed: >-
    Rarely triggered: leadership must be lost during one disk read. A unit test in `broker/core`
    finds it.

- name: old-backlog-stops-compaction
  class: liveness
  does: >-
    Compaction stops for good after it has read an index page from disk. A few old messages pin
    all later journal files, and the disk fills.

- name: read-pages-stay-in-memory
  class: memory
  does: >-
    An index page stays in memory as long as one of its messages is waiting. Memory grows with a
    backlog that one channel has consumed and another has not.
  missed: >-
    Not checked: a simulated backlog has too few index pages to affect memory use. A unit test
    in `broker/core` finds it.

- name: removed-leader-is-not-told
  class: liveness
  does: >-
    A node leaves the metadata group before the data groups. If it misses the entry that retires
    it and leads a data group, it keeps leading, and its removal never completes.
  missed: >-
    Rarely triggered: the node must miss that entry and still lead, and any later fault on it
    ends the stall. A unit test in `broker/core` finds it.

- name: block-split-drops-a-span
  class: delivery
  does: >-
    When a block of a channel's finished offsets is split, one span is dropped. In a channel with
    hundreds of gaps, finished messages count as unfinished again.

- name: finished-offsets-have-32-bits
  class: delivery
  does: >-
    A search in a channel's finished offsets compares only 32 bits. The broker crashes or stalls
    when a partition passes four billion messages.

- name: group-clock-counts-32-bit-uptime
  class: clock
  does: >-
    A group's clock uses the uptime in 32 bits of milliseconds. After 49.7 days it jumps back, and
    deferred messages are late by that much.

- name: long-delay-wraps
  class: clock
  does: >-
    Delays and timeouts are kept in 32 bits of milliseconds. Those above 49.7 days end early.

- name: other-data-groups-accepted
  class: replication
  does: >-
    A node starts although --data-groups is higher than the number in its data directory. The
    operator believes that the cluster has more groups.

- name: upgrade-stays-on-one-node
  class: liveness
  does: >-
    Only the node that receives the request prepares for a new feature level. The level of a
    cluster never rises, although every node supports it.

- name: channel-entry-retries-all
  class: liveness
  does: >-
    Each applied entry about a channel retries the waiting requests of all channels of its topic.
    A few hundred simultaneous subscriptions stall the broker.

- name: requeued-scheduled-at-once
  class: liveness
  does: >-
    A new leader schedules all requeued messages in one step. With a million of them it misses its
    heartbeats, and so does its successor.

- name: timeout-scans-all-waiters
  class: liveness
  does: >-
    Each request that times out while it waits for its topic scans all other waiting requests.
    Giving up 100,000 pipelined publishes takes many seconds.

- name: size-hint-kept
  class: memory
  does: >-
    Every new publish entry gets a buffer of the size of the last submitted one. Small pipelined
    publishes after a large message take hundreds of times their size.

- name: timed-out-publishes-stay-counted
  class: memory
  does: >-
    A publish that times out counts against the limit on unanswered publishes forever. After
    enough outages, the broker stops reading from producers.

- name: moved-bytes-counted-twice
  class: memory
  does: >-
    Each message that compaction moves adds its size to the live bytes of the journal for good.
    Compaction starts later and later, and the journal grows.

- name: requeued-message-overtaken
  class: delivery
  does: >-
    On an ordered channel, a message that is requeued for the first time does not hold up its
    partition. Later messages with the same key are finished before it.

- name: new-owner-does-not-wait
  class: delivery
  does: >-
    After a rebalance, the new owner of a partition receives messages while the former one still
    holds one. Two consumers process messages with the same key at once.

- name: retry-goes-to-another-partition
  class: protocol
  does: >-
    A publish that has an idempotency key but no message key goes to the partitions in turn. A
    retry reaches a partition that does not know the key, and the message is stored twice.

- name: former-leader-stores-publish-twice-after-snapshot
  class: replication
  does: >-
    A former leader that catches up from a snapshot keeps the pending publishes that it had put
    into its own log, and submits them to the new leader. Those that the snapshot already
    includes are stored twice.
- name: vote-sent-before-it-is-durable
  class: replication
  does: >-
    A node grants a vote before its term and vote are on disk. If it crashes in between, it can
    vote again in the same term, so a group can get two leaders and lose acknowledged messages.
- name: follower-answers-before-its-sync
  class: replication
  does: >-
    A follower confirms entries before they are on its disk. An acknowledged message may then be
    durable only on the leader, and is lost if the followers lose power and elect a new one.
- name: restart-forgets-membership-from-snapshot
  class: replication
  does: >-
    A node that learned of a membership change from a snapshot returns to the earlier membership
    if it restarts while the snapshot is still in its journal. It then counts majorities among
    the wrong nodes, or among none if it had just joined.
- name: journal-file-removed-before-finishes-are-durable
  class: durability
  does: >-
    When the highest-numbered group is idle, the oldest journal file is removed or recycled
    before the other groups' commit indexes are durable. After a crash at that moment, the
    recovered state needs messages whose file is gone.
- name: unsynced-tail-not-rewritten-at-restart
  class: durability
  does: >-
    Recovery rewrites the last batch only if a torn write follows it. After a failed sync and a
    restart, that batch is readable but not on disk, so a later power loss leaves a hole before
    acknowledged messages.
- name: delayed-messages-stuck-after-restart
  class: durability
  does: >-
    When a restart loads an older journal file's index, a chunk of 64 offsets counts as having
    delayed messages only if its last offset is delayed. Delayed messages in the other chunks
    are never scheduled or delivered.
- name: message-finished-during-compaction-pins-disk
  class: durability
  does: >-
    If a message is finished while its compacted copy waits for a sync, the copy counts as live
    forever. That journal file and all later ones are kept, so the disk fills until the node
    restarts.
- name: adopted-messages-skipped-after-delivery-restarts
  class: delivery
  does: >-
    A channel keeps the set of in-flight messages that it took over at a failover when its
    delivery starts afresh. If the node loses and regains leadership while they are unfinished,
    or the channel is rewound past them, those messages are skipped and stay undelivered.
- name: consumer-starves-after-cancelled-deliveries
  class: delivery
  does: >-
    A delivery that is cancelled before it is sent, for example by a lower RDY count during a
    disk read, still counts against the consumer's output window. Once such bytes fill the
    window, the consumer stays connected but gets no more messages.
- name: slow-reader-disconnected-despite-progress
  class: protocol
  does: >-
    A client counts as reading only when its output drains completely. A consumer that reads
    steadily but has unsent output for a whole heartbeat interval is disconnected, and its
    messages are delivered again.
  missed: >-
    Rarely triggered: a consumer's output buffer must stay non-empty for a whole heartbeat interval.
- name: newest-idempotency-keys-forgotten
  class: protocol
  does: >-
    When a group exceeds its limit of 32,768 idempotency keys, it forgets all of a
    partition's keys instead of the oldest half. A prompt retry of a recent publish is then stored
    twice.
  missed: >-
    Rarely triggered: a group must exceed its limit of keys, which few seeds lower enough.
- name: peer-queue-shrinks-after-broken-writes
  class: replication
  does: >-
    When a write to a peer fails, the unsent bytes keep their share of the send queue forever.
    After enough connections have broken under load, the node drops the frames for that peer
    although it is reachable, and replication to it stalls.
  missed: >-
    Never triggered: the simulator does not run the sockets between nodes.
- name: recycled-journal-file-lost-at-power-failure
  class: durability
  does: >-
    The directory is not synced after a recycled journal file gets its final name. After a power
    loss the file can have its temporary name again, and startup deletes it with the
    acknowledged messages in it.
- name: ordered-channel-overtakes-retry-after-failover
  class: delivery
  does: >-
    After a failover or restart, an ordered channel does not wait for a message whose requeue
    delay is still running. Later messages of the partition are delivered before it.
- name: delayed-message-with-own-ttl-expires-early
  class: delivery
  does: >-
    A message's own time to live counts from its publish instead of its due time. A delayed
    message whose delay exceeds its time to live expires the moment it is due, and is never
    delivered.
- name: messages-expire-too-early
  class: delivery
  does: >-
    A topic's time to live is 1,000 times too short. Messages that wait for a moment are
    discarded, and counted as expired.
- name: seek-backwards-drops-unfinished
  class: delivery
  does: >-
    A seek backwards discards the unfinished messages before its position, such as delayed ones.
    It imitates a real defect.
- name: hung-owner-keeps-partition
  class: delivery
  does: >-
    A timeout does not move an ordered partition, so a hung consumer uses up the attempts of all
    its messages. It imitates a real defect.
- name: late-finish-refused-under-policy
  class: delivery
  does: >-
    Under a policy, a late FIN from the last holder fails, so messages that a slow consumer has
    processed become dead letters. It imitates a real defect.
- name: seek-leaks-private-messages
  class: delivery
  does: >-
    On a topic without retention, a seek gives a channel the redriven and private messages of
    another. It imitates a real defect.
- name: replay-counts-toward-max-length
  class: delivery
  does: >-
    Replayed messages count toward max_length, so a replay makes the topic refuse publishes.
    It imitates a real defect.
- name: replay-expires-under-ttl
  class: delivery
  does: >-
    The time to live of a replayed message counts from its publish, so a replay delivers no older
    message. It imitates a real defect.
- name: oversized-batch-refused-as-full
  class: delivery
  does: >-
    A batch above max_length gets the temporary error TOPIC_FULL, so its producer retries for
    ever. It imitates a real defect.

- name: expired-keys-stay
  class: memory
  does: >-
    An idle topic keeps its idempotency keys after their window has ended. It imitates a real defect.

- name: second-seek-loses-delayed
  class: delivery
  does: >-
    A seek backwards during a replay discards replayed messages that are not due yet. It imitates a real defect.

- name: delayed-message-not-retained
  class: delivery
  does: >-
    The retention of a delayed message counts from its publish, so it is gone too early for a
    replay. It imitates a real defect.

- name: growth-forgets-keys
  class: delivery
  does: >-
    When a topic grows, its old partitions forget idempotency keys within their window, and a retry
    is stored twice. It imitates a real defect.

- name: batch-timeout-kills-healthy-messages
  class: delivery
  does: >-
    The messages that an HTTP worker pulled together with one that crashes it become dead letters
    too. It imitates a real defect.

- name: acceptance-overwritten
  class: liveness
  does: >-
    A new node that meets a peer while the record of its acceptance is being synced overwrites that
    record. After a restart it waits for the founding nodes, which may be gone. It imitates a real defect.
  missed: >-
    Rarely triggered: a new node must meet a peer during one sync, and restart before its next
    record.

- name: adopted-message-overtakes
  class: delivery
  does: >-
    A message that a new leader adopts while its index page is on disk later overtakes older ones.
    It imitates a real defect.
  missed: >-
    Rarely triggered: the page must be on disk at a failover, and the consumer must then leave. A
    unit test in `broker/core` finds it.

- name: failure-count-skips-replicated-record
  class: delivery
  does: >-
    Once a message has a replicated failure count, later failures do not update it. After a failover
    or restart, the message gets too many attempts and too short a backoff.

- name: dead-letter-move-leaks-byte-budget
  class: delivery
  does: >-
    A move that reserved an estimated size, because its index page was on disk, releases only the
    cached size. The rest fills the node's window, until it admits no dead letters or publishes.

- name: redrive-takes-sibling-channels-letters
  class: delivery
  does: >-
    When two channels of a topic share a dead-letter topic, a redrive of one also takes the other's
    dead letters. The other channel never gets them back.

- name: order-switch-overlooks-waiting-retries
  class: delivery
  does: >-
    When a leader starts to enforce order, it overlooks messages that already wait for a retry.
    Later messages overtake them.

- name: max-bytes-expires-kept-unfinished
  class: delivery
  does: >-
    When a topic exceeds its size limit, unfinished messages expire although the topic is set to
    keep them.

- name: backward-seek-forgets-earlier-retries
  class: delivery
  does: >-
    A seek backwards erases the attempts, due times and failures of the unfinished messages that it
    keeps before its position. They come back early and with their counts reset.

- name: own-ttl-runs-during-delay
  class: delivery
  does: >-
    A delayed message's own time to live counts from its publish instead of its due time. It expires
    undelivered if the delay is the longer of the two.

- name: retry-checks-only-last-earlier-width
  class: delivery
  does: >-
    A retried idempotent publish is looked up under only one of the topic's earlier partition
    counts. After a topic has grown twice, the retry can be stored a second time.

- name: extend-uses-default-lease
  class: delivery
  does: >-
    Extending a message that was pulled over HTTP uses the default timeout instead of the pull's
    lease. The message is redelivered while its worker still holds it, or much too late.

- name: owed-answers-keep-only-latest
  class: delivery
  does: >-
    While the relay has no session with a partition's leader, it keeps only a consumer's latest
    requeue, postponement or rejection. The other messages are redelivered without their delay or
    instead of becoming dead letters.

- name: replay-ignores-vote-in-known-term
  class: replication
  does: >-
    A restart forgets a vote that the node cast after it had already recorded the term. It can vote
    again in that term, so two leaders can be elected.

- name: resubmitted-forward-stays-accepted
  class: liveness
  does: >-
    A proposal that an old leader accepted still counts as accepted when it is forwarded to the new
    one. If that frame is lost, it is never resent, and the leader drops the follower's later
    proposals.

- name: removal-counts-leaving-voter
  class: liveness
  does: >-
    The check before a voter's removal counts that voter among the active ones. Removing a live node
    while another is down can leave the group without a majority.

- name: snapshot-repeats-uncertain-setting
  class: replication
  does: >-
    A follower that installs a snapshot keeps a forwarded setting that the snapshot may include.
    After a leader change it is applied again and can overwrite a newer value.

- name: scan-stops-at-damaged-batch-header
  class: durability
  does: >-
    The search past an unreadable batch stops at the first invalid header. A damaged header in the
    last journal file passes for a torn tail, and the acknowledged batches after it are silently
    dropped.

- name: compaction-record-mixes-partitions
  class: durability
  does: >-
    Compaction writes the messages of several partitions of a group under the first one's ID. A
    restart that depends on those records misses messages or takes another partition's bodies.

- name: index-chunk-forgets-delayed-messages
  class: clock
  does: >-
    An index chunk forgets that it has delayed messages when an undelayed one is stored in it.
    Searches for delayed messages then miss them, so a seek can skip them and their delay may not be
    honored.

- name: checkpoint-omits-failures-only-channel
  class: durability
  does: >-
    A checkpoint omits the failure counts of a channel whose epoch and totals are still zero. A node
    that loads it differs from its peers and gives failed messages extra attempts.

- name: message-overtakes-sub-ok
  class: protocol
  does: >-
    When a client pipelines a publish, SUB and RDY, messages can arrive before the OK for the SUB,
    which still waits for the publish's response.

- name: recycle-syncs-before-header-write
  class: durability
  does: >-
    A recycled journal file is synced before its new header is written. After a power loss it can
    have the new name and the old header, and the node refuses to start.

- name: reverted-keyless-publish-changes-partition
  class: delivery
  does: >-
    A waiting publish without a key takes the next partition at each retry, so it can be stored
    behind a later publish of its connection. It undoes commit 96619ee4.

- name: reverted-early-leader-clock-trusted
  class: clock
  does: >-
    A follower saves the clock of a leader that does not serve yet. If it leads soon afterwards, it
    delivers a delayed message early. It undoes commit a33a06fb.

- name: reverted-snapshot-kept-for-removed-node
  class: memory
  does: >-
    A leader keeps the snapshot for a node that is removed during the transfer. It undoes commit 21213b5f.

- name: reverted-forgotten-deletion-times-out
  class: liveness
  does: >-
    A deletion times out if its group has applied and forgotten it before the node that proposed it
    looks. It undoes commit b2796015.

- name: reverted-snapshot-blocks-full-journal
  class: liveness
  does: >-
    A follower with a full disk accepts a snapshot that does not fit, which blocks its journal for
    all groups. It undoes commit 745fd8e0.

- name: reverted-snapshot-keys-decoded-at-once
  class: liveness
  does: >-
    A follower decodes all idempotency keys of a snapshot in one step, and again when it installs
    the snapshot. It undoes commit b6289002.

- name: reverted-seek-takes-one-long-step
  class: liveness
  does: >-
    A seek searches several sets for each range of offsets, and passes all delayed messages in one
    step. It undoes commit bc7bf6ca.

- name: reverted-max-bytes-discards-what-fits
  class: delivery
  does: >-
    The rest of a partly trimmed index page counts with the page's mean size, so max_bytes discards
    small messages that fit. It undoes commit 6f840a44.

- name: reverted-channel-sleeps-after-suspect
  class: liveness
  does: >-
    Consumers that were set aside for a suspect are not recalled if it expires or is finished late,
    so the channel stalls. It undoes commit 24bfd202.

- name: reverted-given-back-message-loses-place
  class: delivery
  does: >-
    A message that a stopping consumer gives back goes behind the backlog. It undoes commit 42618720.

- name: reverted-old-snapshot-fetched-forever
  class: replication
  does: >-
    A follower that misses a re-elected leader's announcement fetches the snapshot of the earlier
    term forever. It undoes commit c44dd99f.

- name: reverted-retry-loses-credit-during-read
  class: liveness
  does: >-
    Partitions at max_retrying take a credit from each other, which cancels each read, so a retry is
    not delivered. It undoes commit c38be928.

- name: write-error-ignored
  class: durability
  does: >-
    A failed write to the journal is treated as a success. Its acknowledged messages are gone after
    the next restart, or the broker refuses to start.

- name: cut-off-leader-acknowledges
  class: replication
  does: >-
    A leader that cannot reach its followers acknowledges the waiting publishes before it steps down.
    The next leader does not have them.

- name: follower-discards-messages
  class: replication
  does: >-
    While node 3 follows, it marks new messages as unusable. Nothing shows until it leads, and then
    it never delivers them.

- name: former-leader-discards-what-replaces-its-tail
  class: replication
  does: >-
    A node whose unreplicated entries are overwritten marks the messages that take their place as unusable.
    If it leads again, it never delivers them.

- name: returning-leader-skips-the-backlog
  class: replication
  does: >-
    A node that leads for the second time since its start takes all stored messages for delivered.

- name: only-preferred-node-leads
  class: liveness
  does: >-
    Only a group's preferred leader asks for votes, so the group serves nobody while that node is down.

- name: dead-consumer-keeps-messages
  class: delivery
  does: >-
    The messages of a consumer that has disconnected stay in flight until the broker restarts or the
    leader changes.

- name: delivery-not-resumed
  class: liveness
  does: >-
    A node that gains the lead does not start delivery on the existing channels. After a restart, the
    broker takes publishes and delivers nothing.
