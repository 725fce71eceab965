# yaml-language-server: $schema=schema.json
# The leader is in the minority, and clients still reach it. Looks for a leader that
# acknowledges without a majority, keeps leading after its successor is elected, or
# delivers messages that the other side has finished. One partition outlasts the
# broker's request timeout, so some publishes have an unknown outcome.
name: minority-partition
about: The brokers are partitioned, with the leader in the minority and clients on both sides.
worlds: [sim, process, docker]
target: {kind: pestle, nodes: [3, 5]}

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
  - {kind: partition, target: leader, shape: minority, times: 2, for: 1s..2s}
  - {kind: partition, target: leader, shape: minority, for: 5500ms..6500ms}
  - {kind: partition, target: metadata-leader, shape: minority, for: 1s..2s}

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

claims: [retried-failed-send]
