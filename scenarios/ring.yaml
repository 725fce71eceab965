# yaml-language-server: $schema=schema.json
# Each broker reaches its two neighbours only: five overlapping majorities and no
# broker that sees them all. Tries to elect leaders for ever, or to commit by two
# majorities that disagree.
name: ring
about: Five brokers stand in a circle and reach their neighbours only.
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

  # A producer that is cut off has its sends time out: some are retried in every seed.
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
