name: kafka
about: Three Kafka brokers, whose producers wait for all in-sync replicas.
target: {kind: kafka, nodes: 3, settings: {acks: all}}

workload:
  producers: {count: 3, rate: 20/s, pending: 8}
  send: {timeout: 2s, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 20}
    - {name: shared, consumers: 2, in_flight: 20}

phases:
  warm_up: {acks: 100, within: 1m}
  quiet: {every: 35s, for: 25s}
  # Kafka takes three seconds to detect a dead leader.
  recovery: 15s
  drain: 1m

faults: hazards

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
