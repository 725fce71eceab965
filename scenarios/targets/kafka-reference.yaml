# yaml-language-server: $schema=../schema.json
# The reference workload of the catalog of reliability properties: one producer
# without retries, one partition, and one reader that resumes from its own state
# file. Every five minutes there is a minute without faults.
name: kafka-reference
about: The reference workload on three Kafka brokers, for twelve minutes.
worlds: [process, docker]
target: {kind: kafka, nodes: 3, settings: {positions: reader}}

workload:
  topic: orders
  delivery: at-most-once
  producers: {count: 1, rate: 50/s, pending: 1}
  payload: 100..1099
  send: {timeout: 5s}
  channels:
    - {name: reader, consumers: 1}

phases:
  warm_up: {acks: 100, within: 1m}
  chaos: 12m
  quiet: {every: 5m, for: 1m}
  recovery: 15s
  drain: 1m

faults:
  - {kind: kill, target: leader, times: 5..8, for: 100ms..10s}
  - {kind: kill, target: broker, times: 3..5, for: 100ms..10s}
  - {kind: pause, target: broker, times: 4..8, for: 1s..10s}
  - {kind: partition, target: leader, shape: isolate, times: 2..4, for: 2s..10s}
  - {kind: partition, target: broker, shape: isolate, times: 2..4, for: 2s..10s}
  - {kind: kill, target: producer, times: 3, for: 100ms..2s}
  - {kind: kill, target: consumer, times: 3, for: 100ms..2s}
