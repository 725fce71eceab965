# yaml-language-server: $schema=../../../scenarios/schema.json
# The queue's leader is cut off three times. No property is violated: look for
# "cannot_extend" in the brokers' logs. The baseline cuts off a follower instead.
name: rabbitmq-wal-crash
about: The write-ahead log of a former RabbitMQ leader crashes after a partition, and recovers.
baseline: faults.0.target=follower
worlds: [process]
target: {kind: rabbitmq, version: 4.2.5, nodes: 3}

workload:
  producers: {count: 3, rate: 30/s, pending: 8}
  send: {timeout: 3s, tries: 4, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 10}

phases:
  warm_up: {acks: 50, within: 2m}
  chaos: 75s
  quiet: {every: 1h}
  drain: 2m

faults:
  - {kind: partition, target: leader, shape: minority, times: 3, for: 9s..13s}

properties: [no-data-loss]
