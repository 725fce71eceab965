# yaml-language-server: $schema=../../../scenarios/schema.json
# Side topics with two replicas move from broker to broker. While broker-2 cannot fetch,
# a move leaves one replica in sync. The next move gives the partition back to the broker
# that it has just left. That broker cannot fetch either, and then the leader is killed.
name: kafka-removed-replica
about: Kafka elects a broker whose replica a reassignment has deleted, and loses all messages of the partition.
baseline: workload.topics_with=replicas=2, cleanup=delete, segments=default, operation!=reassign|scale
worlds: [process]
target:
  kind: kafka
  version: 4.4.0
  nodes: 3
  settings: {controller: apart, timeouts: short}
  flags: [--override=replica.lag.time.max.ms=3000]

workload:
  topic: orders
  producers: {count: 1, rate: 2/s}
  send: {timeout: 2s, tries: 4, backoff: 50ms}
  channels:
    - {name: single, consumers: 1}
  topics: 24
  topics_with: replicas=2, cleanup=delete, segments=default, operation=reassign, operation!=scale|trim|recreate-topic|recreate-consumer|reset-offsets

phases:
  warm_up: {acks: 20, within: 2m}
  chaos: 2s
  recovery: 20s
  drain: 1m

faults:
  - {name: behind, kind: partition, target: broker-2, shape: isolate, for: 40s, when: last}
  - {kind: partition, target: broker-1, shape: isolate, for: 26s, overlap: on, after: {fault: behind, delay: 14s}}
  - {kind: kill, target: broker-3, for: 8s, overlap: on, after: {fault: behind, delay: 30s}}
  # The side topics operate when a broker goes down or comes back.
  - {kind: pause, target: broker-2, for: 300ms, overlap: on, after: {fault: behind, delay: 9s}}
  - {kind: pause, target: broker-2, for: 300ms, overlap: on, after: {fault: behind, delay: 22s}}

properties: [each-topic]
