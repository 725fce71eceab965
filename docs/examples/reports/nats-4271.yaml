# yaml-language-server: $schema=../../../scenarios/schema.json
# https://github.com/nats-io/nats-server/issues/4271
# Each server in turn is replaced by one with a new name. The metadata leader goes
# first, because 2.10.20 does not move its replicas to another server.
name: nats-4271
about: A NATS stream and its consumer stop working after all servers were replaced.
baseline: target.version=2.15.4
worlds: [process]
target: {kind: nats, version: 2.10.20, nodes: 3}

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
  - {group: replace, kind: remove, target: metadata-leader, then: replace, count: 3}

properties: [no-data-loss, producer-progress, consumer-progress, drain]
