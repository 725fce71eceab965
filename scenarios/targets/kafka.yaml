# yaml-language-server: $schema=../schema.json
# The faults that three brokers must survive in the recommended configuration, with
# every message on at least two of them. This is a general scenario. Each seed draws
# its settings, and runs the faults that have no group and one of the groups, so seeds
# 1 to 8 cover all groups. It contains the triggers of kafka-966, kafka-14337 and
# kafka-14616 in known-bugs.
#
# A seed with compaction and transactions can hit a bug for which no fix is known: a
# replica that was away misses a transaction's marker, which the others have removed.
# --set avoid=all leaves out compaction, and the side topics that move.
name: kafka
about: Three Kafka brokers under crashes, partitions, disk faults, topic changes, reassignments, upgrades and resizing.
worlds: [process, docker]
unsupported: omit
target:
  kind: kafka
  nodes: 3
  draw: pairwise
  settings:
    partitions: 3
    controller: [brokers, apart]
    timeouts: [default, short]
    transactions: ["yes", "no"]
    idempotence: [auto, explicit]
    compression: [none, gzip, snappy, lz4, zstd]
    cleanup: [delete, compact]
    log_compression: [producer, uncompressed, zstd]
    timestamps: [create, append]
    preallocate: ["no", "yes"]
    index: [sparse, dense]
    delete_delay: [1m, none]
    # A seed draws only the protocols that target.version has.
    group_protocol: [classic, consumer, share]
    read_from: [leader, follower]
    thresholds: [low, default]
  # Frequent metadata snapshots make a restarted broker load one, as it would in an old cluster.
  flags: [--override=metadata.log.max.record.bytes.between.snapshots=4096]

application: {builtin: copier, instances: 2, effects: {topic: copies}}

workload:
  topic: orders
  producers: {count: 3, rate: 4/s..10/s, pending: 1..8}
  values: {keys: 20..200, rate: 5/s}
  topics: 10
  payload: 100..1099
  send: {timeout: 2s, tries: 8, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 1..50}
    - {name: shared, consumers: 3, in_flight: 1..50}

phases:
  warm_up: {acks: 100, within: 1m}
  chaos: 65s
  quiet: {every: 10m, for: 20s}
  recovery: 15s
  drain: 1m
  read_replicas: on

features: {batches: 70%, huge-messages: 40%}

few: {groups: 1, features: 1}

omits:
  - name: power-loss-on-all
    reason: Only one broker loses power at a time, because Kafka does not sync before it acknowledges and relies on the other replicas.
    restores: {faults.blackout.chance: 100%}
  - name: synced-writes
    reason: No seed makes the brokers flush every message. That hides what replication must repair, and such a run did not finish its warm-up on two busy cores.
    restores: {target.settings.acks: synced}

avoidable:
  - name: compaction
    reason: The workload's topic is not compacted, because on Kafka 4.4.0 a replica can then miss a transaction's marker, and a share group can stay at a removed offset.
    sets: {target.settings.cleanup: delete}
  - name: moved-topics
    reason: No side topic moves its replicas, because Kafka 4.4.0 can elect a broker that has just lost its replica and got an empty one (kafka-removed-replica).
    sets: {workload.topics_with: operation!=reassign|scale}

# The seeds have episodes for the hazards, and each draws this many more.
episodes: 3

faults:
  - {kind: kill, target: leader, for: 100ms..3s}
  - {kind: kill, target: metadata-leader, chance: 50%, for: 100ms..3s, with: controller=brokers}
  # A session lasts three or nine seconds, so some paused leaders are replaced.
  - {kind: pause, target: leader, for: 1s..8s}
  # The last in-sync replica goes down, and is the first to return.
  - {name: alone, kind: pause, target: followers, for: 8s..14s}
  - {kind: power-loss, target: leader, for: 100ms..2s, after: {fault: alone, delay: 5s..7s}}
  - {kind: disk-stuck, target: broker, chance: 40%, for: 100ms..2s}
  # Network faults between brokers. Clients still reach every broker.
  - {kind: partition, target: leader, shape: minority, chance: 99.9%, for: 2s..10s}
  - {kind: partition, target: metadata-leader, shape: minority, chance: 30%, for: 2s..10s, with: controller=brokers}
  - {kind: partition, target: follower, shape: bridge, chance: 30%, for: 2s..10s}
  - {kind: partition, target: leader, shape: one-way, chance: 30%, for: 2s..10s}
  # Network faults between all processes.
  - {kind: silence, target: broker, chance: 30%, for: 2s..10s}
  - {kind: silence, target: consumer-shared, chance: 40%, for: 2s..10s}
  - {kind: loss, target: broker, chance: 30%, for: 1s..5s, rate: 5%..40%}
  - {kind: latency, target: leader, chance: 30%, for: 1s..5s, delay: 20ms..400ms, jitter: 0ms..200ms}
  - {kind: reset, target: broker, chance: 50%, times: 1..3}
  - {kind: kill, target: consumer-shared, times: 2, for: 100ms..2s}
  - {kind: kill, target: producer, times: 2, for: 100ms..2s}
  - {kind: kill, target: application, times: 2, for: 100ms..1s}
  # A paused copier loses its partitions, and wakes up with an open transaction.
  - {kind: pause, target: application, chance: 60%, for: 7s..12s}
  # One connection is silent for longer than a client waits, and then delivers its requests.
  - {kind: cut-connection, target: producer, count: 1, chance: 70%, for: 8s..12s}
  - {kind: cut-connection, target: consumer, count: 1, chance: 70%, for: 8s..12s}

  # Names are reused on a healthy cluster. Then a broker misses the deletion of some topics
  # and the re-creation of others, and one crashes while it creates their directories.
  - {group: topics, kind: topics, count: 2}
  - {group: topics, kind: topics, names: colliding, times: 2}
  - {group: topics, name: missing, kind: kill, target: broker, for: 12s..15s}
  - {kind: topics, count: 2, after: {fault: missing, delay: 100ms..4s}}
  - {kind: topics, action: delete, names: colliding, after: {fault: missing, delay: 5s}}
  - {group: topics, name: fresh, kind: topics, action: create, names: colliding, count: 2}
  - {kind: power-loss, target: broker, for: 100ms..1s, after: {fault: fresh, delay: 0ms..1s}}

  # With fewer replicas than brokers, a reassignment moves data. A broker is down while it
  # loses its replicas, and gets them back afterwards.
  - {group: replicas, kind: set-replicas, count: 2}
  - {group: replicas, kind: reassign, target: leader}
  - {group: replicas, name: moved, kind: kill, target: leader, for: 6s..10s}
  - {kind: reassign, target: same, after: {fault: moved, delay: 100ms..4s}}
  - {group: replicas, kind: set-replicas, count: 1, chance: 50%}
  - {group: replicas, name: grow, kind: set-replicas, count: 3}
  - {kind: kill, target: metadata-leader, chance: 50%, for: 100ms..2s, after: {fault: grow, delay: 0ms..500ms}}
  - {group: replicas, kind: reassign, topic: internal}
  - {group: replicas, kind: admin, action: add-partition}
  - {group: replicas, kind: admin, action: preferred-election}

  # A broker is killed again before it has recovered, and one restarts on a full disk.
  - {group: restarts, name: crash, kind: kill, target: leader, for: 100ms}
  - {kind: kill, target: same, for: 100ms, after: {fault: crash, delay: 2s..8s, repeat: 2..3}}
  - {kind: kill, target: other, chance: 50%, for: 100ms, after: {fault: crash, delay: 1s..8s}}
  - {group: restarts, name: full, kind: disk-full, target: leader, for: 12s..18s}
  - {kind: kill, target: same, for: 100ms..1s, after: {fault: full, delay: 0ms..500ms}}

  # This outlasts replica.lag.time.max.ms and request.timeout.ms (30 s each), and the minute
  # for which a broker retries its requests to the controller.
  - {group: long-partition, name: cut-off, kind: partition, target: leader, shape: minority, for: 61s..65s}
  - {kind: topics, chance: 50%, after: {fault: cut-off, delay: 10s..30s}}

  # Requests between two brokers arrive after their retries.
  - {group: connections, kind: cut-connection, target: leader, peer: follower, count: 1..4, for: 32s..36s}
  - {group: connections, kind: power-loss, target: broker, for: 100ms..2s}

  # One broker loses all that it has not synced, its files are damaged for good, and it leads
  # again. Kafka checks only the segments that it has not flushed, so a log that
  # rolls every few seconds, loses only files that can be rebuilt.
  - {group: damage, kind: power-loss, target: broker-1, model: posix, for: 100ms}
  - {group: damage, kind: file-damage, target: broker-1, files: "orders-?/*.log", count: 1..3, for: 100ms, with: cleanup=delete and thresholds=default}
  - {group: damage, kind: file-damage, target: broker-1, files: "orders-?/*.index|orders-?/*.snapshot", action: delete, count: 2..8, for: 100ms}
  - {group: damage, kind: admin, action: preferred-election}

  # The brokers move to the newest installed release. If they run it already, this is a
  # rolling restart.
  - {group: upgrade, kind: upgrade, target: broker, for: 100ms..1s}
  - {group: upgrade, kind: reassign, target: leader}
  - {group: upgrade, kind: rolling-restart, target: broker, count: 1, for: 100ms, then: finalize}

  - {group: resize, kind: add, target: broker}
  - {group: resize, kind: reassign, topic: internal}
  - {group: resize, kind: remove, target: leader}
  - {group: resize, kind: topics}

  # Other topics are re-created while a broker is down. That comes last, so that they exist by
  # then. The broker may have been removed.
  - {kind: topics, action: create}
  - {name: away, kind: stop, target: broker, chance: 99.9%, for: 8s..12s, when: last}
  - {kind: topics, after: {fault: away, delay: 1s..2s}}
  - {kind: topics, names: colliding, after: {fault: away, delay: 3s..4s}}
  # These pauses also leave time for that stop, if a slow restart has delayed it.
  - {kind: pause, target: application, times: 2, for: 7s, when: last}
  # A killed consumer may be back in time to keep its partition. This one gives it away.
  - {kind: stop, target: consumer-shared, for: 5s, when: last}

  # A broker that returns in the group restarts is hit at a file operation of its recovery,
  # its catch-up or a snapshot. It may refuse work after a failed call, so a restart follows.
  - {group: restarts, name: in-catch-up, kind: kill, target: broker, chance: 99.9%, for: 100ms, after: {point: "write orders-*/*.log", count: 1..3, process: any}}
  - {group: restarts, name: in-snapshot, kind: kill, target: broker, chance: 99.9%, for: 100ms, after: {point: "rename __cluster_metadata-0/*.checkpoint", process: any}}
  - {group: restarts, name: in-recovery, kind: file-error, target: broker, chance: 99.9%, for: 3s, after: {point: "read orders-*/*.log", process: any}}
  - {name: after-in-recovery, kind: kill, target: same, for: 100ms, after: {fault: in-recovery, delay: 2s}}

  # See omits.
  - {name: blackout, kind: power-loss, target: brokers, chance: 0%, for: 100ms..2s, when: last}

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
  - poll-monotonic
  - commit-monotonic
  - exclusive-delivery
  - wrong-destination
  - last-value
