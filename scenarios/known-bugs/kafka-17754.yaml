# yaml-language-server: $schema=../schema.json
# A request to abort a transaction is sent twice, and the second copy arrives after
# the next transaction has begun. The first part of that transaction is aborted, and
# the rest is committed.
name: kafka-17754
about: Kafka ends a transaction because of a delayed request that was meant for the previous one.
baseline: target.version=4.4.0
general: targets/kafka-alone
worlds: [process]
target: {kind: kafka, version: 3.9.1, settings: {transactions: late-ends, partitions: 16}}

workload:
  topic: orders
  producers: {count: 2, rate: 20/s, pending: 8}
  send: {timeout: 4s, tries: 4, backoff: 50ms}
  channels:
    - {name: single, consumers: 1, in_flight: 50}

phases:
  warm_up: {acks: 20, within: 2m}
  chaos: 10s
  recovery: 20s
  drain: 20s

features: {batches: 100%}

faults: []

properties: [no-data-loss]
