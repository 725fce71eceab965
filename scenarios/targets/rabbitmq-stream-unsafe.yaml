# yaml-language-server: $schema=../schema.json
# Unlike rabbitmq-stream-safe, each message has one copy, on a node that loses
# power. Streams never sync their writes; they rely on replication.
name: rabbitmq-stream-unsafe
about: A RabbitMQ stream with one copy, whose node loses power. It must lose acknowledged messages.
worlds: [process]
target: {kind: rabbitmq-stream}

workload:
  topic: orders
  producers: {count: 3, rate: 50/s, pending: 8}
  payload: 100..1099
  send: {timeout: 2s, tries: 8, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 50}
    - {name: shared, consumers: 2, in_flight: 50}

phases:
  warm_up: {acks: 50, within: 1m}
  chaos: 90s
  # A node takes 10 to 20 seconds to start, and longer on a busy machine.
  quiet: {every: 45s, for: 40s}
  recovery: 30s
  drain: 2m

faults:
  # An earlier power loss would erase the whole stream, and the lost messages could
  # not be identified.
  - {kind: power-loss, target: broker, times: 2, for: 200ms..400ms, after: {acks: 1500..4000}}
  - {kind: kill, target: consumer, times: 3, for: 100ms..1s}
  - {kind: kill, target: producer, times: 2, for: 100ms..500ms}

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
  - position-consistency
  - poll-monotonic
  - exclusive-delivery
