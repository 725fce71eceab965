# yaml-language-server: $schema=schema.json
# While a majority is down, the remaining brokers must refuse publishes, and must
# resume by themselves when the others return. Looks for an acknowledgement without
# a majority.
name: two-down
about: Two brokers of three, or three of five, are down at once.
worlds: [sim, docker]
target: {kind: pestle, nodes: [3, 5]}

workload:
  topic: orders
  producers: {count: 2, rate: 20/s, pending: 8}
  payload: 100..1099
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  defer: {share: 20%, by: 1s..2s} # a backlog for the crashes
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 2%, requeue_delay: 100ms}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 15s}
  chaos: 26s
  quiet: {every: 20s, for: 6s}
  recovery: 4s
  drain: 20s

faults:
  - {kind: kill, target: majority, times: 3, for: 1s..3s}
  - {kind: power-loss, target: majority, for: 500ms..2s}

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
