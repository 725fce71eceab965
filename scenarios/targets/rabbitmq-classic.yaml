# yaml-language-server: $schema=../schema.json
# A classic queue has no replicas, so this scenario has one node. It is a general
# scenario, not written for a specific bug.
name: rabbitmq-classic
about: One RabbitMQ node with classic queues and drawn storage settings, under kills, stops and pauses with a backlog.
worlds: [process, docker]
unsupported: omit
target:
  kind: rabbitmq
  draw: pairwise
  settings:
    queues: classic
    bindings: flushed
    queue_version: [default, v2]
    queue_mode: [default, lazy]
    priority_queues: ["no", "yes"]
    shared_store: [large, all]
    thresholds: [low, default]

workload:
  topic: orders
  producers: {count: 2, rate: 10/s..30/s, pending: 1..16}
  # By default, a message goes to the shared store from 4,096 bytes on.
  payload: 100..8192
  send: {timeout: 3s, tries: 4, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 1..20}
    - {name: shared, consumers: 2, in_flight: 2..20, requeue: 0%..10%}

phases:
  warm_up: {acks: 50, within: 2m}
  chaos: 20s
  quiet: {every: 1h, for: 28s}
  recovery: 25s
  drain: 2m

features: {work: 50%, huge-messages: 40%}

omits:
  - name: power-loss
    reason: The node never loses power, because a classic queue of version 2 confirms a message without syncing it.
    restores: {faults.crash.kind: power-loss}
    episodes: [power-loss, failing-syncs, posix, untorn, total]

avoidable:
  - name: failed-writes
    reason: No write fails, because a full disk makes RabbitMQ 4.2.5 delete the messages of its classic queues (rabbitmq-16422).
    episodes: [failing-writes]

# The seeds have episodes for the hazards, and each draws this many more.
episodes: 2

faults:
  - {kind: pause, target: broker, chance: 50%, for: 500ms..4s}
  - {kind: reset, target: consumer, chance: 50%, times: 1..2}
  - {kind: kill, target: consumer, times: 1..2, for: 100ms..2s}
  - {kind: kill, target: producer, for: 100ms..1s}

  # One channel builds a backlog, which must survive a crash and then a graceful restart.
  - {group: backlog, name: absent, kind: stop, target: consumer-single, for: 50s}
  - {name: crash, kind: kill, target: broker, for: 100ms..1s, after: {fault: absent, delay: 3s..8s}}
  - {kind: stop, target: broker, for: 100ms..1s, after: {fault: absent, delay: 40s..45s}}

  # A crash with messages in flight, and kills that come before the node has recovered.
  - {group: crash-loop, name: behind, kind: pause, target: consumer-single, for: 5s}
  - {kind: kill, target: broker, count: 1..2, for: 100ms, after: {fault: behind, delay: 2s..4s}}

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
