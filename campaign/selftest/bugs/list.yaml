# The bugs that can be built into the broker: NAME.patch says how, this list what
# then goes wrong and in which situation. When the broker changes, the patches
# follow it and the list stays.
#
#   effect: harmful, if it is not named; harmless: a change that must raise no
#           alarm; unrepeatable: a run differs from its repetition, and that is all
#   world:  where it can be seen; sim, if it is not named
#   sample: one of the few that stand for all in a quick look
#   missed: why campaigns do not find it

- name: ack-before-fsync
  class: durability
  sample: true
  does: >-
    A change counts as committed before its batch is synced. What was acknowledged last is gone
    after a power loss.

- name: fsync-error-ignored
  class: durability
  does: >-
    A failed sync of the journal counts as done. Messages acknowledged after it are gone with
    the next power loss, or the broker refuses to start.

- name: torn-tail-accepted
  class: durability
  does: >-
    Recovery takes a torn batch for a whole one. After a power loss a message has other bytes
    than were published, or the broker refuses to start.

- name: finish-lost-at-recovery
  class: durability
  sample: true
  does: >-
    Recovery leaves out which messages were finished since the oldest journal file began. They
    are delivered again after every restart.

- name: stale-records-replayed
  class: durability
  does: >-
    What a journal file held before it was used again is taken for its own. A restart brings old
    entries back, or is refused.

- name: moved-before-durable
  class: durability
  does: >-
    A message that is moved to the end of the journal counts as being there before it is
    written. It cannot be read, is taken for damaged, and is never delivered.

- name: file-reused-before-finishes-durable
  class: durability
  does: >-
    A journal file is used again before it is durable that its last messages are finished. A
    power loss then leaves messages that are wanted and nowhere: the broker refuses to start.

- name: torn-tail-not-wiped
  class: durability
  does: >-
    Recovery leaves the torn end of the journal as it is. After a second crash a piece of it can
    stand behind newer batches and is taken for what follows, or the start is refused.

- name: batch-at-file-end-cut
  class: durability
  does: >-
    A batch that ends exactly where its journal file ends is taken for torn. After a message
    larger than a file was stored, or a large state, the next start loses it or is refused.

- name: last-finishes-not-written
  class: durability
  does: >-
    What is finished while an earlier note of finishes is on its way waits for 32 changes. When
    a queue has run empty, up to 31 finished messages come back after a crash, however long ago
    that was.

- name: damaged-message-not-repaired
  class: durability
  does: >-
    A leader that reads a damaged body from its disk gives the message up, though the other
    nodes have it whole. An acknowledged message is never delivered.

- name: minority-ack
  class: replication
  sample: true
  does: >-
    A leader acknowledges a publish that only its own journal has. When it fails, the message is
    gone.

- name: vote-forgotten
  class: replication
  does: >-
    A vote is not written down. A node that restarts during an election votes twice in a term,
    which can then have two leaders, and acknowledged messages are overwritten.

- name: term-forgotten
  class: replication
  does: >-
    A node writes down the term of the last entry instead of the one it is in. After a restart
    it votes once more in a term in which it has voted.

- name: truncation-forgotten
  class: replication
  does: >-
    After a restart a follower has entries again that had given way to those of a new leader.
    Nodes disagree about what is stored.

- name: head-ahead-of-log
  class: replication
  does: >-
    What a journal file begins with says that all entries are committed, also those that no
    majority has. After a restart the node shows, and delivers, what was never acknowledged and
    is taken back.

- name: prior-term-commit
  class: replication
  does: >-
    A leader counts entries of an earlier term as committed as soon as a majority has them. The
    next leader may still replace them: what was delivered or acknowledged is gone.

- name: forwarded-twice-taken
  class: replication
  sample: true
  does: >-
    A leader takes a forwarded publish that it has taken before. When an answer between nodes is
    late or lost, a message is stored twice.

- name: wiped-node-votes
  class: replication
  does: >-
    A node that has lost its data goes on under its old id. It votes for leaders that lack what
    it had acknowledged, and acknowledged messages are gone.

- name: leader-never-steps-down
  class: replication
  does: >-
    A leader that no longer hears from a majority goes on as leader. Clients that are connected
    to it wait for every publish until their time is up, and its consumers get what others have
    finished meanwhile.

- name: forwarded-publish-acked-on-receipt
  class: replication
  does: >-
    A node answers OK to a publish that it has forwarded as soon as the leader has received it.
    When that leader fails at once, an acknowledged message is gone.

- name: snapshot-taken-one-body-short
  class: replication
  does: >-
    A node that catches up by a snapshot goes over to it while it still lacks one body. When it
    leads later, it never delivers that message.

- name: deferral-lost-in-snapshot
  class: replication
  does: >-
    A node that has caught up by a snapshot does not know how long messages are deferred. When
    it leads, it delivers them at once.

- name: lost-snapshot-not-sent-again
  class: replication
  does: >-
    A follower that fails while it gets a snapshot is never sent another one. It is never caught
    up again while the leader stays, and the next failure of a node stops the cluster.

- name: replacement-votes-too-early
  class: replication
  does: >-
    A node that replaces another one gets its vote before it has any data. Until it has caught
    up, one more failure stops all publishes.

- name: ready-overrun
  class: delivery
  sample: true
  does: >-
    A consumer gets one message more than its RDY allows.

- name: timeout-is-no-attempt
  class: delivery
  does: >-
    A delivery that timed out is not counted. A message that breaks its consumer comes back with
    attempts 1 for ever, and no client gives it up.

- name: attempts-forgotten-at-restart
  class: delivery
  does: >-
    How often a message was delivered is not part of the state that a journal file, or a
    snapshot, begins with. After a restart or a failover attempts begin anew, and a message that
    breaks its consumer is never given up.

- name: requeue-delay-forgotten-at-restart
  class: delivery
  does: >-
    Until when a requeued message is to wait is not part of the state that a journal file, or a
    snapshot, begins with. After a restart or a failover it comes at once.

- name: unsent-delivery-counted
  class: delivery
  does: >-
    A delivery that is taken back before it was sent counts as an attempt. Clients that give up
    after some attempts discard messages that they have hardly seen.

- name: returned-message-loses-place
  class: delivery
  does: >-
    What a lost consumer held goes to the end of the queue instead of its front. On an ordered
    channel later messages are delivered before it.

- name: touch-extends-nothing
  class: delivery
  does: >-
    TOUCH is accepted and does not extend the timeout. A message that is being worked on is
    given to somebody else, too.

- name: first-channel-begins-empty
  class: delivery
  does: >-
    The first channel of a topic begins with what is published after it. Whatever was
    acknowledged before the first consumer came is never delivered.

- name: consumer-kept-after-lead-lost
  class: delivery
  does: >-
    A node that stops to lead keeps the connections of its consumers, with what was in flight to
    them. When it leads again, that still counts against their RDY, and they get less, or
    nothing.

- name: largest-message-refused
  class: protocol
  does: >-
    A message of exactly the largest size is refused, and the connection closed.

- name: mpub-tail-dropped
  class: protocol
  sample: true
  does: >-
    Of an MPUB with more than 64 messages the first 64 are stored, and the whole is answered OK.

- name: waiting-publish-overwritten
  class: protocol
  does: >-
    A publish that waits for its topic to be made shares memory with what its client sends next.
    The first messages of a new topic are stored with wrong bytes.

- name: answer-to-oldest-request
  class: protocol
  does: >-
    An answer goes to the oldest command that waits for one, also when it is for a later one.
    When one of several publishes of a connection is refused, the client takes another one for
    refused, and this one for stored.

- name: ready-zero-ignored
  class: protocol
  does: >-
    RDY 0 is accepted and changes nothing. A consumer that backs off gets messages all the same.

- name: messages-after-close-wait
  class: protocol
  does: >-
    A consumer that has ended its subscription with CLS gets further messages after CLOSE_WAIT.
    It drops them, and they are late by a whole timeout.

- name: input-buffer-reused
  class: protocol
  world: process
  does: >-
    A connection reads on into memory that the broker has not looked at yet. Under load commands
    and messages are garbled.

- name: http-deferral-ignored
  class: protocol
  world: process
  does: >-
    What is published over HTTP with a deferral is delivered at once.

- name: lease-forgotten
  class: clock
  sample: true
  does: >-
    A delivery never times out while its consumer is connected. What a consumer forgets is
    stuck.

- name: negotiated-timeout-ignored
  class: clock
  does: >-
    The message timeout that a client asks for is confirmed, and the default of a minute is
    used.

- name: deferral-dropped-at-restart
  class: clock
  sample: true
  does: >-
    After a restart or a failover deferred messages are delivered at once.

- name: shorter-deferral-waits
  class: clock
  does: >-
    A message that is due before all others that are deferred wakes nobody. It is delivered when
    the next of them is due, which may be an hour late.

- name: follower-clock-only-forward
  class: clock
  does: >-
    Followers do not follow a leader whose clock is behind theirs. After a failover deferred
    messages come too early.

- name: restart-follows-wall-clock-back
  class: clock
  does: >-
    When the wall clock was set back while a broker was down, its log time goes back, too.
    Deferred messages are late by as much.

- name: deferral-due-unnoticed
  class: liveness
  does: >-
    When a deferred or requeued message is due, nothing happens until something else does on its
    channel. On a quiet topic it waits for the next publish.

- name: ready-unnoticed
  class: liveness
  sample: true
  does: >-
    A consumer that says RDY gets nothing until something else happens on its channel. On a
    quiet topic what is stored waits for the next publish.

- name: slow-reader-forgotten
  class: liveness
  does: >-
    A consumer whose output was full for a moment gets nothing more until something else happens
    on its channel.

- name: full-disk-tried-again-once
  class: liveness
  does: >-
    When a disk stays full for more than a second, the broker does not look again. With all
    queues empty it refuses every publish for ever, though there is room.

- name: read-only-for-ever
  class: liveness
  sample: true
  does: >-
    A node that had no quorum for more than two seconds refuses publishes also when there is one
    again, until it is restarted.

- name: forwarding-numbers-go-on
  class: liveness
  does: >-
    A node goes on with its old numbers when it forwards to a new leader, who waits for the
    first. After a failover publishes at that node time out.

- name: lost-forward-repeated-once
  class: liveness
  does: >-
    A forwarded publish that is lost between nodes is sent again only once in a term. After the
    next loss all publishes at that node time out until there is another leader.

- name: quiet-client-disconnected
  class: liveness
  does: >-
    The answer to a heartbeat does not count as a sign of life. A consumer without messages is
    disconnected every minute.

- name: returning-node-deposes-leader
  class: liveness
  does: >-
    A node that was cut off for a while makes the others elect a new leader when it returns.
    Each short cut of one link stops publishes for as long as an election takes.

- name: acked-publish-remembered
  class: memory
  does: >-
    What belongs to a publish is kept after it was acknowledged. A broker uses more memory with
    every message that it ever took.

- name: follower-log-untrimmed
  class: memory
  does: >-
    Only leaders let go of old entries. A follower uses more memory with every message.

- name: closed-connection-remembered
  class: memory
  does: >-
    Connections that the broker has closed are kept for ever. Clients that come and go fill its
    memory and its statistics.

- name: deferral-keeps-files
  class: memory
  does: >-
    Deferred messages are not moved out of old journal files. One that is due in an hour keeps
    every file written meanwhile, and the disk fills.

- name: withdrawn-publish-cuts-another
  class: protocol
  does: >-
    Several publishes that arrived together wait for a leader. When two of them are given up,
    the second one takes out bytes of its neighbour, which is stored garbled.

- name: late-requeue-taken
  class: delivery
  does: >-
    A REQ that comes after the message has timed out is taken. The message is in the queue
    twice, and the broker stops when it is finished twice.

- name: message-between-pieces-skipped
  class: replication
  does: >-
    Of what a node needs to catch up, the message at the end of a full piece is left out. When
    the node leads later, it never delivers that message.

- name: second-state-half-read
  class: replication
  does: >-
    A node that catches up is told a newer state meanwhile, and asks for nothing more of the
    topics that it was done with. When it leads later, it never delivers what they got in
    between.

- name: catch-up-asks-only-one
  class: replication
  does: >-
    A node that catches up asks the same node again and again. When that one has stopped, it is
    behind until it returns, and the next failure stops the cluster.

- name: hanging-disk-keeps-the-lead
  class: liveness
  does: >-
    A leader whose disk does not answer goes on to lead. All publishes wait as long as the disk
    does, though two other nodes are well.

- name: pause-forgotten-at-restart
  class: delivery
  does: >-
    That a channel is paused is not part of the state that a journal file, or a snapshot, begins
    with. After a restart or a failover it delivers again.

- name: unpause-unnoticed
  class: liveness
  does: >-
    A channel that is no longer paused delivers nothing until something else happens on it. On a
    quiet topic what is stored waits for the next publish.

- name: channel-of-paused-topic-begins-late
  class: delivery
  does: >-
    A second channel that is made while its topic is paused begins with what is published after
    it. What came during the pause reaches the first channel only.

- name: emptied-channel-keeps-files
  class: memory
  does: >-
    What was in a channel that is emptied stays stored for ever. The disk fills, however little
    is waiting.

- name: largest-batch-refused
  class: protocol
  does: >-
    An MPUB that is just as large as the limit is refused, and the connection closed.

- name: touch-helps-once
  class: clock
  does: >-
    TOUCH extends a delivery to twice its timeout at most. A message that takes longer is given
    to somebody else, however often its consumer says that it works on it.

- name: client-without-heartbeats-disconnected
  class: protocol
  does: >-
    A producer that has turned heartbeats off is disconnected when it publishes nothing for a
    minute.

- name: ephemeral-channel-goes-too-early
  class: delivery
  does: >-
    An ephemeral channel goes when the first of its consumers at a node leaves. The others are
    disconnected, and what waited for them is gone.

- name: deferral-of-a-neighbour
  class: clock
  does: >-
    Publishes that arrive together share one deferral. Some messages are held back that nobody
    has deferred, and others come at once.

- name: depth-counts-deferred
  class: protocol
  does: >-
    The depth of a channel counts what is deferred. Who starts consumers by it starts them for
    nothing, and a queue never seems empty.

- name: forward-counts-as-taken-for-ever
  class: liveness
  does: >-
    What one leader had taken of the publishes of another node counts as taken by the next
    leader, too. When it is lost on its way there, all publishes at that node time out.
  missed: >-
    Hardly reached: a forwarded publish has to be lost on its way to a new leader.

- name: first-delivery-counts-twice
  class: delivery
  does: >-
    After a restart or a failover the first message that was never delivered comes with attempts
    2. Clients take it for one that has failed before.

- name: long-deferral-wraps
  class: clock
  does: >-
    A deferral of more than 35 minutes does not fit into the number that it is computed with.
    Such a message is delivered at once.

- name: read-retry-unnoticed
  class: liveness
  does: >-
    When a message could not be read from the disk, its channel waits a second and is then
    forgotten. It delivers nothing until something else happens on it.

- name: stop-forgets-last-finishes
  class: durability
  does: >-
    What consumers finished last is not written down at an orderly stop. It is delivered again
    after every restart, though the broker had all the time it needed.

- name: timeout-behind-last-forgotten
  class: clock
  does: >-
    When the last of several deliveries is finished first, those that begin after it have no
    timeout. What a consumer forgets then is stuck while it is connected.

- name: http-last-line-dropped
  class: protocol
  world: process
  does: >-
    Of messages that are published over HTTP line by line, the last one is lost when no line end
    follows it. The answer is OK all the same.

- name: map-order
  class: determinism
  effect: unrepeatable
  does: >-
    A stop closes the connections in an order that differs from run to run. No client is harmed,
    and a run cannot be repeated.

- name: deleted-channel-keeps-files
  class: memory
  does: >-
    What a channel still had to get when it was deleted stays stored for ever.

- name: deleted-topic-stays-stored
  class: memory
  does: >-
    The messages of a topic that was deleted stay stored, until another node leads.

- name: highest-ready-refused
  class: protocol
  does: >-
    A consumer that asks for as many messages at once as it may is refused, and disconnected.

- name: too-large-message-taken
  class: protocol
  does: >-
    A message that is larger by one byte than the largest allowed is stored.

- name: resumed-topic-forgets-deferrals
  class: delivery
  does: >-
    What is published with a deferral while its topic is paused is not delivered when the topic
    goes on, until another node leads.

- name: finish-of-another-taken
  class: delivery
  does: >-
    A FIN that comes after the message has timed out finishes it, though another consumer works
    on it by then. When that one fails, the message is gone.

- name: emptied-channel-keeps-deferrals
  class: delivery
  does: >-
    What was deferred on a channel that is emptied is delivered all the same when it is due.

- name: finishes-gathered-longer
  class: durability
  effect: harmless
  does: >-
    What consumers finish is written down after 30 ms or 48 changes, not 20 ms or 32.

- name: next-file-made-later
  class: durability
  effect: harmless
  does: >-
    The next journal file is made when five eighths of the current one are used, not half.

- name: smaller-messages-between-nodes
  class: replication
  effect: harmless
  does: >-
    A leader sends entries in messages of at most 16 KiB, not 1 MiB, and of a snapshot 16 messages
    are sent at once, not 4,096.

- name: consumers-served-backwards
  class: delivery
  effect: harmless
  does: >-
    Consumers of a channel take turns in the opposite order.

- name: equal-timers-backwards
  class: clock
  effect: harmless
  sample: true
  does: >-
    Of timers that are due in the same nanosecond the one that was set last goes first.

- name: offsets-counted-anew
  class: memory
  effect: harmless
  does: >-
    A refactoring: what is finished on a channel is counted by adding up, span by span, in
    another way, and statistics are as before.

- name: publishes-not-gathered
  class: replication
  effect: harmless
  does: >-
    Each publish is an entry of its own, also when several arrive together.

- name: heartbeats-twice-as-often
  class: protocol
  effect: harmless
  does: >-
    Clients are asked for a sign of life twice as often as was agreed.

- name: less-on-its-way-to-a-consumer
  class: delivery
  effect: harmless
  does: >-
    No more than 8 KiB are on their way to a consumer, not 64 KiB.

- name: ready-after-close-refused
  class: protocol
  does: >-
    A consumer that sends RDY behind its CLS is disconnected. What it is working on is
    delivered to others, too.

- name: late-touch-ends-the-connection
  class: protocol
  does: >-
    A TOUCH that comes after the message has timed out is taken for a mistake that ends the
    connection.

- name: longest-name-refused
  class: protocol
  does: >-
    A topic or channel whose name has the longest length allowed is refused.

- name: heartbeat-interval-ignored
  class: protocol
  does: >-
    The heartbeat interval that a client asks for is confirmed, and that of the broker is used.
    Clients that asked for a shorter one take the broker for dead.

- name: requeue-counts-from-the-ledger
  class: delivery
  does: >-
    After a REQ the attempts go on from what is written down, which lacks the last ones. A
    message that fails again and again is given up late, or never.

- name: channel-of-before-the-snapshot
  class: replication
  does: >-
    A node that has caught up by a snapshot goes on with what its channels had finished before.
    When it leads, it delivers finished messages again.

- name: taken-back-bytes-stay-owed
  class: liveness
  does: >-
    What is taken back from a consumer before it was sent counts as on its way to it for ever.
    After a while it gets nothing more.

- name: restarted-node-keeps-its-join
  class: liveness
  does: >-
    A node that was restarted does not join an ephemeral channel anew. Its consumers wait for
    ever.

- name: ephemeral-channel-outlives-its-clients
  class: memory
  does: >-
    An ephemeral channel stays for two minutes after its last consumer has gone. Who comes then
    gets what was meant for nobody.

- name: after-the-last-channel-all-is-kept
  class: durability
  does: >-
    When the last channel of a topic is deleted, the next one is promised all messages since
    the topic began, which are gone. The broker refuses its next start.

- name: emptied-topic-stays-held
  class: delivery
  does: >-
    A topic that is emptied while it is paused keeps its place: what was thrown away counts as
    not published.

- name: drained-node-leads-again
  class: replication
  does: >-
    That a node is drained is not part of the state that a journal file, or a snapshot, begins
    with. After a restart it leads again, in the middle of its maintenance.

- name: emptied-channel-takes-held-messages
  class: delivery
  does: >-
    Who empties a channel while its topic is paused throws away what the topic holds back for
    it, too.

- name: forwarded-publish-said-unwritten
  class: replication
  does: >-
    A publish that was sent to the leader and not answered is said to be written nowhere. The
    client sends it again, and it is stored twice.

- name: last-deferral-out-of-order
  class: clock
  does: >-
    Of two deferred messages at the end of the queue of those that wait the later one may go
    first. The other is late.

- name: busy-consumer-disconnected
  class: liveness
  does: >-
    A consumer that always has messages on their way to it is disconnected after a heartbeat
    interval, however fast it reads.
  missed: >-
    Hardly reached: something has to be on its way to a consumer all the time for a heartbeat
    interval.

- name: touch-gives-the-default-timeout
  class: delivery
  does: >-
    TOUCH extends a delivery by the broker's own timeout of a minute, not by what the client
    has asked for. What a consumer then forgets is late.

- name: stopping-node-keeps-the-lead
  class: liveness
  does: >-
    A node that is stopped in order does not hand over what it leads. Publishes wait for an
    election at every rolling restart.

- name: topic-without-channels-seems-empty
  class: protocol
  does: >-
    The depth of a topic that has no channel yet is 0, whatever waits in it. Who watches it
    learns nothing.

- name: finished-attempts-remembered
  class: memory
  does: >-
    How often a message was delivered is kept after it is finished. Memory, and what each journal
    file begins with, grow with every message that ever needed a second delivery.

- name: once-full-disk-stays-full
  class: liveness
  does: >-
    The others go on to take a node's disk for full that has room again. When another node fails, or
    had a full disk once, too, every publish is refused, though a majority has room.

- name: caught-up-node-refuses-restart
  class: durability
  does: >-
    A node that catches up by a snapshot does not note that some messages are missing because they
    were finished meanwhile. When it is restarted soon after, it takes them for lost and refuses to
    start.

- name: deleted-topic-stalls-catch-up
  class: replication
  does: >-
    A topic is deleted while a node fetches its messages for a snapshot. Nobody answers it any more,
    and it is never caught up while the leader stays: the next failure of a node stops the cluster.

- name: busy-leader-turns-read-only
  class: liveness
  does: >-
    A leader that always has some entry on its way takes itself for one without a majority, though
    one entry after the other is committed. Under steady load, or with slow disks, its clients'
    publishes are refused.

- name: finishes-move-the-clock-ahead
  class: clock
  does: >-
    After a restart the time between the last publish and the last finish counts twice. When
    consumers worked on for a while after the last publish, deferred messages come early by as much.

- name: finishes-behind-an-emptying-refused
  class: durability
  does: >-
    A channel of which everything was delivered is emptied while its last finishes are being written
    down. They cannot be applied any more: all nodes go into quarantine, and a single broker ends
    and never starts again.

- name: replaced-node-keeps-its-ephemeral-channels
  class: memory
  world: process
  does: >-
    An ephemeral channel that had consumers at a node which is replaced never goes. All that is
    published from then on is stored for it, until the disk is full.

- name: lead-offered-to-a-dead-node
  class: liveness
  does: >-
    A leader that is to hand over, since it is drained or its disk hangs, may choose a node that is
    down. On a topic that was quiet since then it tries again and again, and takes no publish
    meanwhile.
  missed: >-
    Hardly reached: a broker has to hand over while another one is away, on a topic that is
    quiet.

- name: new-topic-dropped-by-old-leader
  class: replication
  does: >-
    The leader of the metadata stands still, another one takes over, and a topic is made. When the
    old one goes on and hears of the topic's messages first, it takes the topic for deleted: what
    was acknowledged is gone, and nothing can be published to it.

- name: old-deferrals-forgotten-at-restart
  class: durability
  does: >-
    After a restart, messages that were published with a deferral and stand in journal files before
    the last three are never delivered, when many of them follow one another.

- name: finished-while-moved-keeps-files
  class: memory
  does: >-
    A message that is finished while it is moved to the end of the journal keeps its new file for
    ever, and with it every later one. The disk fills, until the broker is restarted.

- name: pausing-twice-lets-messages-out
  class: delivery
  does: >-
    Who pauses a topic that is paused already lets out what it has held back. What was deferred
    among it is not delivered until another node leads.

- name: timed-out-message-goes-first
  class: delivery
  does: >-
    A message that has timed out keeps its place at the front of the queue. One that its consumers
    never finish comes again and again, and all behind it wait.
  missed: >-
    Not judged: consumers finish everything in the end, and the messages behind are only late.

- name: unreadable-message-asked-for-once
  class: liveness
  does: >-
    A leader that cannot read a message asks one other node for it, once. When no answer comes,
    the channel stands still, for a quarter of an hour at least, and then the message is given up,
    though others have it.
  missed: >-
    Hardly reached: a leader's copy has to be damaged, and the broker that it asks away at that
    moment.

- name: clock-set-ahead-while-idle
  class: clock
  does: >-
    When the wall clock is set ahead while a broker has nothing to write, and the broker is killed
    then, the next start takes the jump for time that has passed. Deferred messages come early.
  missed: >-
    Hardly reached: a clock has to jump while nothing is written, and its broker to be killed
    then.

- name: client-joins-a-leaving-channel
  class: delivery
  does: >-
    Who subscribes to an ephemeral channel just after its last client has left gets one that is
    about to go. The client is disconnected at once, and what was published since its OK is gone.

- name: message-before-its-subscription
  class: protocol
  does: >-
    A client that publishes and then subscribes over one connection, without waiting for answers,
    can get its first messages before the OK to both.

- name: waiting-message-keeps-later-places
  class: memory
  does: >-
    While one message waits in memory, on a topic that nobody reads, say, the broker remembers a
    place for each that comes and goes after it. It uses more memory with every message.
  missed: >-
    Not judged: twenty bytes a message are less than what logs and caches may take up.

- name: gone-channel-remembered
  class: memory
  does: >-
    A node keeps its part of a channel that was deleted, or went with its last client. Clients that
    each have an ephemeral channel of their own fill its memory.

- name: http-upload-cut-at-the-limit
  class: protocol
  world: process
  does: >-
    An HTTP publish that is too large and does not say its length before is not refused: it is cut
    at the limit, stored and answered OK.

- name: timers-follow-the-wall-clock
  class: clock
  world: process
  does: >-
    All timers of a broker go by the wall clock. When that is set ahead, deliveries time out and
    clients are disconnected; when it is set back, nothing is due until it has caught up.

- name: http-uploads-stay-counted
  class: liveness
  world: process
  does: >-
    HTTP publishes of more than 16 KiB count as unfinished input for ever. After 64 MiB of them
    large publishes are taken one at a time, and none any more once a client has broken off an
    upload.
  missed: >-
    Not reached: `over-http` uploads far less than 64 MiB in pieces of that size in one life of a
    broker.

- name: deferred-in-backlog-never-delivered
  class: delivery
  does: >-
    A deferred message in the midst of a backlog loses its slot, and no page has it. It is taken
    for damaged and is not delivered.

- name: lone-unfinished-message-forgotten
  class: durability
  does: >-
    A single unfinished message of a backlog is forgotten when the one behind it is finished. It
    does not come again, or the broker crashes when it is to.

- name: finished-gaps-listed-as-messages
  class: durability
  does: >-
    Waiting messages with finished ones between them are listed as one row. Their file is counted
    wrongly: it goes while some still wait, or the broker crashes.

- name: catch-up-skips-first-of-page
  class: replication
  does: >-
    A node that catches up on a backlog does not get the first message of a page that had to be
    read. When it leads, these are never delivered.

- name: catch-up-drops-messages-at-seam
  class: replication
  does: >-
    A node that takes over a snapshot drops the fetched messages right behind its own. When it
    leads, up to 63 acknowledged messages are never delivered.

- name: channel-silent-after-lead-returns
  class: liveness
  does: >-
    A node that loses the lead while it reads a page waits for that page for ever. When it leads
    again, the channel delivers nothing.
  missed: >-
    Hardly reached: the lead has to go during one read. A test of `broker/core` finds it.

- name: old-backlog-stops-compaction
  class: liveness
  does: >-
    Nothing is moved any more once a page was read for a move. A few old messages keep all later
    files, and the disk fills.

- name: read-pages-stay-in-memory
  class: memory
  does: >-
    A page that was read stays in memory as long as one of its messages waits. Memory grows with a
    backlog that one channel has read and another has not.
  missed: >-
    Not judged: the pages of a simulated backlog are too few to show in memory. A test of
    `broker/core` finds it.
