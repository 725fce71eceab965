# https://github.com/apache/kafka/pull/2116 (KAFKA-4362)
#
# The partitions of __consumer_offsets move to other brokers, and with them the coordinators
# of the consumer groups. The consumers must find the new coordinator and go on committing.
# The report is from 2016, when Kafka used ZooKeeper; Pestle runs only releases with KRaft.
name: kafka-offsets-moved
about: Consumers keep committing while the offsets topic is reassigned.
worlds: [process]
target: {kind: kafka, nodes: 3, settings: {partitions: 3}}

workload:
  producers: {count: 2, rate: 20/s, pending: 4}
  send: {timeout: 2s, tries: 8, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 20}
    - {name: shared, consumers: 2, in_flight: 20}

phases: {warm_up: {acks: 50, within: 2m}, chaos: 2s, quiet: {every: 10m, for: 30s}, recovery: 15s, drain: 1m}

faults:
  # With a fourth broker, a replica can leave its broker altogether.
  - {group: move, kind: add, target: broker}
  - {group: move, kind: reassign, topic: internal, target: broker-1}
  - {group: move, kind: reassign, topic: internal, target: broker-2}
  - {group: move, kind: reassign, topic: internal, target: broker-3}
  - {group: move, kind: kill, target: consumer-shared, for: 1s}

properties: [admin-calls, no-data-loss, consumer-progress, commit-monotonic]
