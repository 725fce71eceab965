# yaml-language-server: $schema=schema.json
# One broker's disk is slow or hangs while the others are fast. Looks for
# acknowledgements before a majority has synced, and for a cluster that stalls
# because of one follower's disk.
name: slow-disk
about: One broker's disk is very slow or hangs.
worlds: [sim, docker]
target: {kind: pestle, nodes: 3}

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
  chaos: 24s
  quiet: {every: 19s, for: 5s}
  recovery: 4s
  drain: 20s

faults:
  - {kind: disk-slow, target: leader, times: 2, for: 1s..3s, factor: 10..500}
  - {kind: disk-slow, target: follower, for: 1s..3s, factor: 10..1000}
  - {kind: disk-stuck, target: follower, for: 500ms..1500ms}
  - {kind: disk-stuck, target: leader, for: 500ms..1500ms}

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
