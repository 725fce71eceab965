# yaml-language-server: $schema=../../../scenarios/schema.json
# https://github.com/nats-io/nats-server/issues/5382
# The last restart is needed because a server stores nothing after its disk was full.
# Result of one run: passes on 2.10.20.
name: nats-5382
about: A NATS server that is restarted on a full disk later deletes its only replica of a stream as an orphan.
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
  - {group: full-disk, name: full, kind: disk-full, target: leader, for: 12s}
  - {kind: stop, target: same, for: 1s, after: {fault: full, delay: 3s}}
  - {kind: stop, target: same, for: 1s, after: {fault: full, delay: 14s}}

properties: [no-data-loss, producer-progress, consumer-progress, drain]
