# yaml-language-server: $schema=../../../scenarios/schema.json
# https://github.com/nats-io/nats-server/issues/6838
# In the report, the number of servers grew from one to three too. NATS cannot turn
# a standalone server into a cluster and keep its streams, so this cluster has three
# servers from the start, and only the stream and its consumer grow.
# Result of one run: passes on 2.10.20.
name: nats-6838
about: The consumers of a NATS stream break when the stream grows from one replica to three.
worlds: [process]
target: {kind: nats, version: 2.10.20, nodes: 3, settings: {replicas: one}}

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
  - {group: grow, kind: set-replicas, count: 3}
  - {group: grow, kind: rolling-restart, for: 1s}

properties: [no-data-loss, producer-progress, consumer-progress, drain]
