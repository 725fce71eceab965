# yaml-language-server: $schema=schema.json
# Two halves see each other only through one broker. Tries to elect leaders for
# ever, each unseen by some, and to have the bridge acknowledge to both halves.
name: bridge
about: Two halves of the brokers reach each other through one of them only.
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
  - {kind: partition, target: follower, shape: bridge, times: 2, for: 1s..2s}
  - {kind: partition, target: leader, shape: bridge, times: 2, for: 1s..2s}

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
