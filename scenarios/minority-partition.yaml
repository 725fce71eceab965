# yaml-language-server: $schema=schema.json
# The leader is in the minority and the clients still reach it. Tries to have it
# acknowledge what no majority has, go on leading beside its successor, or deliver
# as leader what the other side has finished. Once it lasts longer than the broker
# lets its clients wait: their publishes are unknown.
name: minority-partition
about: The brokers are split, the leader in the minority, and clients on both sides.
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

claims: [retried-failed-send]
