# yaml-language-server: $schema=../schema.json
# The faults and operations that three servers must survive. This is a general
# scenario. Every seed runs the faults without a group, and then two of the eight
# groups, so seeds 1 to 4 cover all of them.
#
# A seed can fail on NATS 2.15.4 because of open bugs. See docs/results/findings.md
# for their symptoms. --set avoid=all leaves out their triggers.
name: nats
about: Three NATS servers under kills, power losses, partitions, full disks, damaged files and clock faults, while streams are changed and servers are replaced. docs/results/findings.md describes the open bugs that it can hit.
worlds: [process, docker]
unsupported: omit
target:
  kind: nats
  nodes: 3
  draw: pairwise
  settings:
    # With the default, replication must make up for the power loss of one server.
    sync_interval: [best, default]
    double_ack: final
    retention: [limits, interest, workqueue]
    shutdown: [sigterm, lame-duck]
    encryption: [none, chacha, aes]
    compression: [none, s2]
    thresholds: [default, exact]
    consumers: [pull, push]
    purges: [never, finished]
    # Routes time out after 20 to 30 s, so a long partition need not last minutes.
    ping_interval: 10s

workload:
  topic: orders
  producers: {count: 3, rate: 3/s..6/s, pending: 1..16}
  payload: 100..1099
  # Clients that are waiting for a killed server get no error, only a timeout.
  send: {timeout: 2s, tries: 4, backoff: 50ms}
  channels:
    # Some messages are always unfinished, so a queue is never empty when a fault comes.
    - {name: single, consumers: 1, in_flight: 10..30, work: 200ms..300ms}
    - {name: shared, consumers: 3, in_flight: 4..20, requeue: 5%..10%, requeue_delay: 1s..4s, forget: 1%..2%}
  msg_timeout: 2s..5s
  values: {keys: 20..200, rate: 5/s..10/s}
  topics: 30

phases:
  warm_up: {acks: 50, within: 30s}
  chaos: 45s
  quiet: {every: 1h, for: 26s}
  # NATS servers wait 4 to 9 seconds before they elect a new leader, and after a
  # partition the kernel takes a few more seconds to retransmit.
  recovery: 20s
  drain: 1m
  read_replicas: on

features: {work: 50%, touches: 30%, absent-consumers: 30%, large-messages: 20%, huge-messages: 60%}

few: {groups: 2}

omits:
  - name: kill-after-scale-up
    reason: The servers are stopped gracefully after the stream has grown, because a kill at that point can destroy the stream on NATS 2.15.4 (nats-scale-up-kill).
    restores: {faults.grown.kind: kill}
  - name: leader-in-long-partition
    reason: The long partition does not cut off the leader, because NATS 2.15.4 can take over a minute to bring back a leader that was cut off (nats-stuck-catchup).
    restores: {faults.long.target: leader}
  - name: slow-disk
    reason: No disk is slow or stuck, because a server then syncs too slowly to catch up on a busy machine.
    restores: {faults.slow.chance: 100%, faults.stuck.chance: 100%}
    episodes: [slow-disk]
  - name: higher-load
    reason: Each producer sends only 3 to 6 messages per second, because a server that is catching up syncs about 30 per second on a busy machine.
    restores: {workload.producers.rate: 20/s..40/s}

avoidable:
  - name: damaged-files
    reason: No files are damaged, because NATS 2.15.4 then serves without acknowledged messages, or hangs at its start (nats-7549, nats-damaged-sequence).
    groups: [corruption]
  - name: default-sync-interval
    reason: The servers sync every write, because with the default interval one power loss can undo acknowledged writes on NATS 2.15.4 (nats-7567).
    sets: {target.settings.sync_interval: best}
  - name: queue-retention
    reason: Every stream has limits retention, because on NATS 2.15.4 a stream with interest retention can lose messages when it gets new replicas or a new consumer, and a work queue can keep finished ones (nats-interest-move, nats-interest-consumer).
    sets: {target.settings.retention: limits, workload.topics_with: retention=limits}
  - name: scaled-topics
    reason: No side topic changes its number of replicas, because on NATS 2.15.4 a restart just after that can stop the stream, or keep a server from shutting down.
    sets: {workload.topics_with: operation!=scale}
  - name: forward-clock-jump
    reason: The clock jumps only backward, because NATS 2.15.4 may not redeliver a message that was requeued while its clock was hours ahead.
    sets: {faults.jump.offset: -24h..-1s}
  - name: small-blocks
    reason: The blocks have their default size, because on a busy machine a replica of NATS 2.15.4 can roll small ones too slowly to catch up.
    sets: {target.settings.thresholds: default}

# The seeds have episodes for the hazards, and each draws this many more.
episodes: 3

faults:
  - {kind: kill, target: brokers, times: 1..2, for: 100ms..2s}
  - {kind: power-loss, target: brokers, for: 100ms..2s, with: sync_interval!=default}
  - {kind: kill, target: leader, for: 100ms..3s}
  - {kind: pause, target: leader, chance: 50%, for: 500ms..6s}
  - {name: jump, kind: clock-jump, target: broker, for: 1s..6s, offset: -24h..24h}
  - {kind: clock-drift, target: broker, chance: 50%, for: 1s..6s, drift: -100000ppm..100000ppm}
  - {kind: reset, target: broker, chance: 50%, times: 1..3}
  # Longer than a send, a lease and a client's pings take to time out.
  - {kind: cut-connection, target: producer, chance: 70%, for: 7s..9s}
  - {kind: cut-connection, target: consumer, chance: 70%, for: 7s..9s}
  - {kind: kill, target: consumer, times: 1..3, for: 100ms..2s}
  - {kind: stop, target: consumer, times: 1..2, for: 100ms..2s}
  - {kind: kill, target: producer, times: 1..2, for: 100ms..1s}

  # Routine administration, between the faults above.
  - {kind: topics, action: create, count: 2}
  - {kind: admin, action: update-stream, chance: 70%}
  - {kind: admin, action: update-consumer, chance: 50%}
  - {kind: admin, action: extra-consumer, chance: 50%}
  - {kind: admin, action: step-down, chance: 50%}
  - {kind: admin, action: consumer-step-down, chance: 50%}
  - {kind: admin, action: meta-step-down, chance: 50%}
  - {kind: admin, action: purge, times: 2, chance: 99.9%, with: purges=finished}

  # Streams are deleted and made again, also while a server is down. A graceful
  # stop makes a server compact its metadata log.
  - {group: streams, kind: topics, action: recreate, count: 2}
  - {group: streams, name: away, kind: kill, target: broker, for: 6s..8s}
  - {kind: topics, action: recreate, count: 2, after: {fault: away, delay: 1s}}
  - {group: streams, name: stopped, kind: stop, target: metadata-follower, for: 4s..6s}
  - {kind: topics, action: recreate, names: colliding, count: 2, after: {fault: stopped, delay: 500ms}}
  - {group: streams, kind: admin, action: update-stream}
  - {group: streams, kind: stop, target: brokers, for: 100ms..1s}

  # The stream shrinks, moves and grows, and must then survive the loss of its leader.
  - {group: replicas, kind: set-replicas, count: 1}
  - {group: replicas, kind: reassign, target: leader}
  - {group: replicas, kind: set-replicas, count: 3}
  - {group: replicas, name: failover, kind: kill, target: leader, for: 6s..8s}
  - {kind: set-replicas, count: 2, for: 1s..3s, then: rollback, chance: 60%, after: {fault: failover, delay: 0s..5s}}
  # One update changes the subjects together with the number of replicas. The
  # second must restore the subject of workload.topic.
  - {group: replicas, kind: admin, action: update-stream, value: '{"num_replicas": 1, "subjects": ["orders-other"]}'}
  - {group: replicas, kind: admin, action: update-stream, value: '{"num_replicas": 3, "subjects": ["orders-other", "orders"]}'}
  - {group: replicas, kind: set-replicas, count: 1, for: 0s..2s, then: rollback}
  - {group: replicas, name: grown, kind: stop, target: brokers, for: 100ms..1s}

  # One server misses some writes, and a second loses power. These two must then
  # elect a leader while the third is paused. Only broker-1 ever loses data.
  - {group: lost-writes, name: behind, kind: partition, target: broker-2, shape: minority, for: 18s}
  - {kind: pause, target: broker-3, for: 22s, overlap: on, after: {fault: behind, delay: 15s}}
  - {kind: power-loss, target: broker-1, model: posix, for: 1s, overlap: on, after: {fault: behind, delay: 15500ms}}

  # Servers come and go, until none of the first three may be left.
  - {group: servers, kind: add}
  - {group: servers, kind: reassign, target: leader, chance: 60%}
  - {group: servers, kind: admin, action: peer-remove, target: follower, chance: 60%}
  - {group: servers, kind: remove, target: broker}
  - {group: servers, kind: remove, target: metadata-leader, then: replace, count: 1..3}
  - {group: servers, kind: kill, target: leader, for: 100ms..2s}

  # Network faults between servers. Clients still reach every server.
  - {group: network, kind: partition, target: leader, shape: minority, for: 3s..12s}
  - {group: network, kind: partition, target: metadata-leader, shape: minority, chance: 40%, for: 3s..10s}
  - {group: network, kind: partition, target: follower, shape: bridge, chance: 40%, for: 3s..10s}
  - {group: network, kind: partition, target: leader, shape: one-way, chance: 40%, for: 3s..10s}
  - {group: network, name: apart, kind: partition, target: follower, shape: minority, chance: 60%, for: 5s..10s}
  - {kind: kill, target: leader, for: 100ms..3s, after: {fault: apart, delay: 1s..4s}}
  - {group: network, kind: cut-connection, target: leader, peer: follower, count: 1..3, chance: 60%, for: 5s..12s}
  - {group: network, kind: loss, target: broker, chance: 50%, for: 1s..4s, rate: 5%..40%}
  - {group: network, kind: latency, target: leader, chance: 50%, for: 1s..4s, delay: 20ms..400ms, jitter: 0ms..200ms}

  # A partition outlasts the routes, and the stream is updated meanwhile. Later, all
  # traffic stops, the consumers catch up, and the power is cut.
  - {group: outages, name: long, kind: partition, target: follower, shape: minority, for: 35s..40s}
  - {kind: admin, action: update-stream, after: {fault: long, delay: 15s..25s}}
  - {group: outages, name: lull, kind: stop, target: producer-1, for: 7s..8s}
  - {kind: stop, target: producer-2, for: 7s..8s, after: {fault: lull}}
  - {kind: stop, target: producer-3, for: 7s..8s, after: {fault: lull}}
  - {kind: power-loss, target: brokers, for: 100ms..1s, after: {fault: lull, delay: 5s..6s}, with: sync_interval!=default}

  # Restarts that come faster than recovery, and one on a full disk. A server whose
  # disk was full stores nothing until it is restarted once more.
  - {group: restarts, kind: rolling-restart, for: 0s..1s}
  - {group: restarts, name: crash, kind: kill, target: leader, for: 100ms}
  - {kind: kill, target: same, for: 100ms, after: {fault: crash, delay: 200ms..3s, repeat: 3}}
  - {group: restarts, name: first, kind: kill, target: leader, for: 100ms..1s}
  - {kind: power-loss, target: other, for: 100ms..1s, after: {fault: first, delay: 1s..4s}, with: sync_interval!=default}
  - {group: restarts, name: full, kind: disk-full, target: broker, for: 6s}
  - {kind: kill, target: same, for: 100ms..1s, after: {fault: full, delay: 2s..3s}}
  - {kind: kill, target: same, for: 100ms, after: {fault: full, delay: 8s}}
  # The servers move to the newest installed release that may follow theirs. That
  # comes late, so that the faults above meet the release under test.
  - {group: restarts, kind: upgrade, for: 0s..1s, chance: 50%}

  # One server's messages, snapshots or Raft logs are damaged for good. The others
  # then restart in turn, so that it may lead. A graceful stop writes snapshots.
  - {group: corruption, kind: stop, target: broker-1, for: 100ms}
  - {group: corruption, kind: file-damage, target: broker-1, files: "streams/*/msgs/*.blk", count: 5..30, chance: 90%, for: 100ms}
  - {group: corruption, kind: file-damage, target: broker-1, files: "snapshots/*", count: 1..8, chance: 40%, for: 100ms}
  - {group: corruption, kind: file-damage, target: broker-1, files: "*.blk", action: truncate, count: 1..4, chance: 40%, for: 100ms}
  - {group: corruption, kind: file-damage, target: broker-1, files: "*.db|*.idx|*.dat|meta.*", action: zero, count: 1..3, chance: 30%, for: 100ms}
  - {group: corruption, kind: stop, target: broker-2, for: 1s}
  - {group: corruption, kind: stop, target: broker-3, for: 1s}
  - {group: corruption, kind: stop, target: broker-2, for: 1s}
  - {group: corruption, kind: stop, target: broker-3, for: 1s}

  # A server that returns in the group streams is hit at a file operation of its recovery,
  # its catch-up or a snapshot. It may refuse work after a failed call, so a restart follows.
  - {group: streams, name: in-recovery, kind: kill, target: broker, chance: 99.9%, for: 100ms, after: {point: "read _js_/*/msgs/*.blk", count: 1..4, process: any}}
  - {group: streams, name: in-catch-up, kind: kill, target: broker, chance: 99.9%, for: 100ms, after: {point: "write streams/*/msgs/*.blk", count: 1..40, process: any}}
  - {group: streams, name: in-snapshot, kind: kill, target: broker, chance: 99.9%, for: 100ms, after: {point: "rename snapshots/snap.*", count: 1..3, process: any}}
  - {group: streams, name: torn-snapshot, kind: disk-write-short, target: broker, chance: 99.9%, for: 3s, after: {point: "write snapshots/snap.*", process: any}}
  - {name: after-torn-snapshot, kind: kill, target: same, for: 100ms, after: {fault: torn-snapshot, delay: 2s}}

  # See omits.
  - {name: slow, kind: disk-slow, target: broker, chance: 0%, for: 1s..4s, factor: 2..10}
  - {name: stuck, kind: disk-stuck, target: broker, chance: 0%, for: 100ms..400ms}

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
  - position-consistency
  - ack-position-order
  - last-value
