# yaml-language-server: $schema=schema.json
# Each broker reaches only its two neighbours, so there are five overlapping
# majorities and no broker sees all the others. Looks for endless elections, and for
# conflicting commits by two majorities.
name: ring
about: Five brokers form a ring in which each reaches only its neighbours.
worlds: [sim, process, docker]
target: {kind: pestle, nodes: 5}

workload:
  topic: orders
  producers: {count: 2, rate: 20/s, pending: 8}
  payload: 100..1099
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 2%, requeue_delay: 100ms}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 15s}
  chaos: 20s
  quiet: {every: 15s, for: 5s}
  recovery: 4s
  drain: 20s

faults:
  - {kind: partition, target: leader, shape: ring, times: 2, for: 1s..2s}
  - {kind: partition, target: follower, shape: ring, times: 2, for: 1s..2s}

  # Cutting off a producer makes its sends time out, so every seed has retries.
  - {kind: silence, target: producer, for: 1200ms..1500ms}

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
  - drain
