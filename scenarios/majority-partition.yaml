# yaml-language-server: $schema=schema.json
# The leader keeps a majority, and clients still reach the brokers in the minority.
# Looks for acknowledgements from the minority, and for needless elections when it
# rejoins.
name: majority-partition
about: The brokers are partitioned, with the leader in the majority.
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
  chaos: 20s
  quiet: {every: 15s, for: 5s}
  recovery: 4s
  drain: 20s

faults:
  - {kind: partition, target: leader, shape: majority, times: 3, for: 500ms..2s}
  - {kind: partition, target: metadata-leader, shape: majority, for: 500ms..2s}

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
