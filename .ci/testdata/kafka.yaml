# The run of the CI step kafka. It tests Pestle's installer, adapter and checker, not Kafka:
# one broker without transactions or replication, and long limits for a slow machine.
# ".ci/run systems" runs three brokers with power losses, and the unsafe control.
name: kafka-restart
about: One Kafka broker is killed once, and keeps every acknowledged message.
worlds: [process]
target: {kind: kafka, nodes: 1, settings: {acks: all}}

workload:
  topic: orders
  producers: {count: 2, rate: 50/s, pending: 8}
  payload: 100..1099
  send: {timeout: 4s, tries: 8, backoff: 200ms}
  channels:
    - {name: single, consumers: 1, in_flight: 50}
    - {name: shared, consumers: 2, in_flight: 50}

phases:
  warm_up: {acks: 100, within: 2m}
  chaos: 10s
  recovery: 1m
  drain: 2m

faults:
  - {kind: kill, target: broker, for: 500ms}

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - delivery-guarantee
  - position-consistency
  - commit-monotonic
