name: nats
about: Three NATS servers that sync their writes, with a copy of each message on every server.
target:
  kind: nats
  nodes: 3
  settings: {sync_interval: always, storage: file, replicas: all}

workload:
  producers: {count: 3, rate: 4/s, pending: 8}
  send: {timeout: 2s, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 20}
    - {name: shared, consumers: 2, in_flight: 20}
  msg_timeout: 5s

phases:
  warm_up: {acks: 30, within: 20s}
  quiet: {every: 28s, for: 18s}
  # NATS servers wait 4 to 9 seconds before they elect a new leader.
  recovery: 12s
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
