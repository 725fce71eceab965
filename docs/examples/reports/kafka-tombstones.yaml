# yaml-language-server: $schema=../../../scenarios/schema.json
# https://www.redpanda.com/blog/kafka-log-compaction-bug-fix-streaming
# Keys are deleted while a broker is down, and the other brokers compact the
# tombstones away before it returns. Tombstones stay for 2 s instead of a day, so
# that the outage can be short. The baseline keeps them.
name: kafka-tombstones
about: A Kafka replica that misses compacted tombstones keeps the deleted keys.
baseline: target.flags=[--override=log.cleaner.backoff.ms=1000]
worlds: [process]
target:
  kind: kafka
  version: 4.4.0
  nodes: 3
  flags:
    - --override=log.cleaner.backoff.ms=1000
    - --override=log.cleaner.delete.retention.ms=2000

workload:
  topic: orders
  values: {keys: 60, rate: 20/s, deletes: 40%}
  producers: {count: 1, rate: 5/s, pending: 4}
  send: {timeout: 2s, tries: 4}
  channels:
    - {name: single, consumers: 1, in_flight: 20}

phases:
  warm_up: {acks: 20, within: 3m}
  chaos: 5s
  quiet: {every: 1h, for: 45s}
  recovery: 40s
  drain: 2m

faults:
  - {group: away, kind: kill, target: broker-3, for: 25s}

properties: [last-value]
