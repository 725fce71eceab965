name: rabbitmq
about: Three RabbitMQ nodes with quorum queues and persistent messages.
target:
  kind: rabbitmq
  nodes: 3
  settings: {queues: quorum, messages: persistent}

workload:
  producers: {count: 3, rate: 10/s, pending: 8}
  send: {timeout: 2s, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 20}
    - {name: shared, consumers: 2, in_flight: 20}

phases:
  warm_up: {acks: 50, within: 1m}
  quiet: {every: 45s, for: 35s}
  # A node takes 5 to 12 seconds to start, and longer on a busy machine.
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
