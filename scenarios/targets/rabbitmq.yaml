# yaml-language-server: $schema=../schema.json
# The faults that three nodes must survive with quorum queues, which sync a message
# before they confirm it. This is a general scenario. Each seed runs the ungrouped
# faults and two of the ten groups, so seeds 1 to 5 cover all groups.
# --set avoid=all leaves out the triggers of open bugs.
name: rabbitmq
about: Three RabbitMQ nodes under crashes, partitions, disk and clock faults, queue and replica changes, resizing and upgrades.
worlds: [process, docker]
unsupported: omit
target: {kind: rabbitmq, nodes: 3, settings: {dead_lettering: [at-least-once, none], thresholds: low}}

workload:
  topic: orders
  producers: {count: 3, rate: 10/s..40/s, pending: 1..16}
  payload: 100..1099
  send: {timeout: 3s, tries: 4, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 1..20}
    - {name: shared, consumers: 3, in_flight: 2..20, requeue: 0%..10%}

phases:
  warm_up: {acks: 50, within: 2m}
  chaos: 45s
  # The quiet window after a group opens when all nodes are ready.
  quiet: {every: 90s, for: 28s}
  recovery: 25s
  drain: 2m
  read_replicas: on

features: {work: 50%, huge-messages: 40%}
few: {groups: 2}

omits:
  - name: kill-during-declaration
    reason: No node is killed while it declares a queue, because that can leave a queue without a leader on RabbitMQ 4.2.5 (rabbitmq-15725).
    restores: {faults.declare.chance: 100%}
  - name: final-power-loss
    reason: All nodes lose power only in the episodes, which precede the groups, because after the group damage the cluster may wait for a node that cannot start.
    restores: {faults.blackout.chance: 100%}

avoidable:
  - name: redeclared-queue
    reason: No queue is declared again while a node is down, because on RabbitMQ 4.2.5 that node brings back its old replica (rabbitmq-12366).
    groups: [redeclare]
  - name: reconnect-in-partition
    reason: Short partitions run in a group of their own, apart from the faults that make producers reconnect, because RabbitMQ 4.2.5 can block a channel that first publishes in one for 65 s.
    sets: {faults.isolated.group: partitions, faults.bridged.group: partitions, faults.one-way.group: partitions, faults.spread.chance: 99.9%}
    episodes: [partition, lagging-replica]
  - name: strict-disks
    reason: No episode fails a sync, or has a power loss with a model, because RabbitMQ 3.10.8 then loses messages or does not start (rabbitmq-directories, rabbitmq-failed-sync, rabbitmq-empty-feature-flags).
    episodes: [failing-syncs, posix, untorn, total]

# The seeds have episodes for the hazards, and each draws this many more.
episodes: 3

faults:
  - {kind: kill, target: leader, for: 100ms..5s}
  - {kind: pause, target: broker, times: 1..3, for: 500ms..8s}
  - {kind: disk-stuck, target: broker, chance: 50%, for: 100ms..2s}
  # Messages expire by the wall clock, so a jump could keep one in a delay queue for hours.
  - {kind: clock-jump, target: broker, chance: 50%, for: 1s..6s, offset: -24h..24h, with: dead_lettering=none}
  - {kind: clock-drift, target: broker, chance: 50%, for: 1s..6s, drift: -100000ppm..100000ppm}
  # Network faults between nodes. Clients still reach every node.
  - {name: isolated, kind: partition, target: leader, shape: minority, for: 5s..15s}
  - {name: bridged, kind: partition, target: follower, shape: bridge, chance: 40%, for: 5s..15s}
  - {name: one-way, kind: partition, target: leader, shape: one-way, chance: 40%, for: 5s..15s}
  - {kind: loss, target: broker, chance: 40%, for: 1s..5s, rate: 5%..40%}
  - {kind: latency, target: leader, chance: 40%, for: 1s..5s, delay: 20ms..400ms, jitter: 0ms..200ms}
  - {kind: reset, target: consumer, chance: 50%, times: 1..3}
  # A client gives up a connection after 7.5 s without a heartbeat.
  - {kind: cut-connection, target: producer, chance: 60%, for: 9s..12s}
  - {kind: cut-connection, target: consumer, chance: 60%, for: 9s..12s}
  - {kind: kill, target: consumer, times: 1..3, for: 100ms..2s}
  - {kind: kill, target: producer, times: 1..2, for: 100ms..1s}
  # Operations in the middle of the other faults.
  - {kind: reassign, target: leader, chance: 50%}
  - {kind: admin, action: rebalance, chance: 50%}

  # Queues are deleted and declared again while a node is down. RabbitMQ 4.2.5 fails
  # this group: see known-bugs/rabbitmq-12366.
  - {group: redeclare, kind: topics, action: create, names: colliding}
  - {group: redeclare, name: absent, kind: stop, target: broker, for: 8s..15s}
  - {kind: topics, action: recreate, names: colliding, after: {fault: absent, delay: 2s..4s}}

  # Replicas leave and return, and the leader dies meanwhile.
  - {group: replicas, kind: set-replicas, target: leader, count: 1..2, for: 1s..3s, then: rollback}
  - {group: replicas, name: shrink, kind: set-replicas, target: broker, count: 2, for: 1s, then: rollback}
  - {kind: kill, target: leader, for: 100ms..2s, after: {fault: shrink, delay: 0ms..2s}}

  # A fourth node takes over the leader's replicas, and another node leaves.
  - {group: resize, kind: add, target: broker}
  - {group: resize, kind: reassign, target: leader}
  - {group: resize, kind: remove, target: leader}

  # To the newest installed release that the cluster can reach in one step.
  - {group: upgrade, kind: upgrade, target: broker, for: 100ms..1s, then: finalize}
  - {group: upgrade, kind: kill, target: consumer, for: 100ms}

  - {group: maintenance, kind: admin, action: maintenance, target: leader}
  - {group: maintenance, kind: topics, action: recreate, count: 1..2}
  - {group: maintenance, kind: admin, action: recreate-queue, value: shared}
  - {group: maintenance, name: cut-off, kind: partition, target: leader, shape: minority, for: 15s..20s}
  - {kind: kill, target: same, for: 100ms..2s, after: {fault: cut-off, delay: 3s..10s}}

  - {group: full-disk, name: full, kind: disk-full, target: broker, for: 10s..15s}
  - {kind: kill, target: same, for: 100ms..1s, after: {fault: full, delay: 100ms..3s}}
  - {group: full-disk, kind: power-loss, target: broker, model: posix, for: 100ms..2s}

  # The old leader returns while the other nodes are down. It has missed a declaration.
  - {group: old-leader, name: old, kind: kill, target: leader, for: 10s}
  - {kind: topics, action: create, count: 3, after: {fault: old, delay: 1s}}
  - {kind: kill, target: others, for: 12s..18s, after: {fault: old, delay: 7s..9s}}

  # Kills that come before the nodes have recovered.
  - {group: crash-loop, name: crash, kind: kill, target: leader, for: 100ms}
  - {kind: kill, target: same, for: 100ms, after: {fault: crash, delay: 2s..9s, repeat: 2..3}}
  - {kind: kill, target: other, for: 100ms, after: {fault: crash, delay: 2s..9s, repeat: 1..2}}

  # Erlang gives up a connection between nodes after 45 to 75 seconds.
  - {group: long-partition, kind: partition, target: leader, shape: minority, for: 80s..90s}

  # One node's Raft logs are damaged for good, so it may refuse to start. If it does
  # start, a pause of the leader lets it take over.
  - {group: damage, kind: file-damage, target: follower, files: "quorum/*/*.wal|quorum/*/*/*.segment|snapshot.dat", count: 1..5, for: 100ms}
  - {group: damage, kind: pause, target: leader, for: 10s}

  # These test the hazard partition if the episodes avoid it. A restart returns each producer to a
  # broker of its own, so that the leader has one. Pestle may not see the new leader during the
  # partition, so the partition lasts longer than phases.recovery.
  - {name: spread, kind: stop, target: producer-1, chance: 0%, for: 100ms, when: last}
  - {kind: stop, target: producer-2, for: 100ms, after: {fault: spread}}
  - {kind: stop, target: producer-3, for: 100ms, after: {fault: spread}}
  - {kind: partition, target: leader, shape: minority, for: 27s, after: {fault: spread, delay: 6s}}

  # See omits.
  - {name: declare, kind: topics, action: create, chance: 0%}
  - {kind: kill, target: same, for: 100ms..2s, after: {fault: declare, delay: 0ms..300ms}}
  - {name: blackout, kind: power-loss, target: brokers, chance: 0%, for: 100ms..2s, when: last}

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
