# yaml-language-server: $schema=../../../scenarios/schema.json
# https://github.com/nats-io/nats-server/issues/5148
# The report names a large amount of data as the only trigger. This scenario also
# restarts the servers.
# Result of one run: violates drain on 2.10.12, but not in the reported way: the work
# queue skipped ten messages of its source. No producer had an ack for them.
name: nats-5148
about: Acknowledged messages stay in a NATS work queue that sources from another stream.
worlds: [process]
target: {kind: nats, version: 2.10.12, nodes: 3, settings: {source: limits, retention: workqueue, sync_interval: 2m}}

workload:
  topic: orders
  producers: {count: 2, rate: 200/s, pending: 8}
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
  - {group: restarts, kind: kill, target: consumer, for: 3s}
  - {group: restarts, kind: rolling-restart, for: 1s}

properties: [no-data-loss, producer-progress, consumer-progress, drain]
