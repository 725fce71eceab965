# yaml-language-server: $schema=../../../scenarios/schema.json
# https://github.com/nats-io/nats-server/issues/8041
# The report names no trigger. This scenario interrupts the copying in several ways.
# Result of one run: passes on 2.12.5.
name: nats-8041
about: Messages stay in a NATS work queue, and never reach the stream that sources from it.
worlds: [process]
target: {kind: nats, version: 2.12.5, nodes: 3, settings: {source: workqueue}}

workload:
  topic: orders
  producers: {count: 2, rate: 40/s, pending: 8}
  send: {timeout: 2s, tries: 4, backoff: 50ms}
  channels:
    - {name: shared, consumers: 2, in_flight: 20}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 30s}
  chaos: 5s
  quiet: {every: 1h, for: 24s}
  recovery: 20s
  drain: 30s

faults:
  - {group: interrupt, kind: pause, target: leader, for: 3s}
  - {group: interrupt, kind: reset, target: broker, times: 3}
  - {group: interrupt, kind: kill, target: leader, times: 2, for: 1s}

properties: [no-data-loss, producer-progress, consumer-progress, drain]
