name: nsq
about: nsqd, which keeps its messages through a graceful stop, but not through a kill.
target: {kind: nsq}

workload:
  producers: {count: 3, rate: 10/s, pending: 8}
  send: {timeout: 1s, backoff: 50ms}
  channels:
    - {name: single, consumers: 1, in_flight: 20}
    - {name: shared, consumers: 2, in_flight: 20}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 10s}
  quiet: {every: 18s, for: 8s}
  recovery: 5s
  drain: 1m

faults: hazards

# nsqd does not guarantee order.
properties:
  - no-data-corruption
  - no-phantom-messages
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
