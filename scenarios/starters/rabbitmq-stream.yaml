name: rabbitmq-stream
about: A RabbitMQ stream with a copy of each message on each of three nodes.
target: {kind: rabbitmq-stream, nodes: 3}

workload:
  producers: {count: 3, rate: 10/s, pending: 8}
  send: {timeout: 3s, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 20}
    - {name: shared, consumers: 2, in_flight: 20}

phases:
  warm_up: {acks: 50, within: 1m}
  quiet: {every: 55s, for: 45s}
  # A node takes 10 to 20 seconds to start, and longer on a busy machine.
  recovery: 30s
  drain: 2m

faults: hazards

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
