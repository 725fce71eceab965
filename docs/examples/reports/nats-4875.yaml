# yaml-language-server: $schema=../../../scenarios/schema.json
# https://github.com/nats-io/nats-server/issues/4875
# The report is about an upgrade from 2.10.6 to 2.10.7 of a queue that is empty
# most of the time.
# Result of one run: passes from 2.10.6 to 2.10.7.
name: nats-4875
about: A rolling upgrade of NATS resets the sequence of a stream.
worlds: [process]
target: {kind: nats, version: 2.10.6, nodes: 3, settings: {retention: interest, shutdown: lame-duck}}

workload:
  topic: orders
  producers: {count: 2, rate: 10/s, pending: 8}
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
  - {group: upgrade, kind: upgrade, version: 2.10.7, for: 1s}

properties: [no-data-loss, producer-progress, consumer-progress, drain]
