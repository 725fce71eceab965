# yaml-language-server: $schema=schema.json
# While a consumer is down, bits flip in its backlog on the leader's disk. When the
# consumer returns, the leader must detect the damaged messages and deliver them
# from another broker's copy.
name: bit-rot-leader
about: Bits flip on the disk of a leader that holds a backlog. It must fetch the damaged messages from another broker.
worlds: [sim]
target:
  kind: pestle
  nodes: 3
  knobs: {file_size: 64KiB..256KiB, cache: 1..16KiB}

workload:
  topic: orders
  producers: {count: 2, rate: 30/s, pending: 8}
  payload: 100..1099
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  channels:
    - {name: ordered, consumers: 1, in_flight: 10}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 2%, requeue_delay: 100ms}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 15s}
  chaos: 22s
  quiet: {every: 16s, for: 6s}
  recovery: 4s
  drain: 20s

faults:
  - {name: absence, kind: kill, target: consumer-ordered, for: 3s..4s}
  - {kind: bit-rot, target: leader, for: 5s..7s, count: 100..500, after: {fault: absence, delay: 1s..2s}}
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
