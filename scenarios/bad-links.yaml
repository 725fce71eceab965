# yaml-language-server: $schema=schema.json
# Frames between brokers arrive late, twice, or with a flipped bit that the
# network's checksums miss. Looks for a broker that confuses two frames, applies a
# frame twice, or accepts a corrupted frame.
name: bad-links
about: Frames between brokers are corrupted, duplicated and reordered.
worlds: [sim, process, docker]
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
  chaos: 28s
  quiet: {every: 23s, for: 5s}
  recovery: 4s
  drain: 20s

faults:
  - {kind: corrupt, target: leader, times: 2, for: 1s..3s, rate: 1%..30%}
  - {kind: corrupt, target: leader, peer: follower, for: 1s..2s, rate: 50%..100%}
  - {kind: duplicate, target: broker, for: 1s..3s, rate: 10%..100%}
  - {kind: reorder, target: leader, for: 1s..3s, rate: 10%..50%, delay: 5ms..300ms}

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
