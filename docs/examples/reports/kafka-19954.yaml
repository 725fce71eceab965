# https://github.com/apache/kafka/pull/21051
#
# A share partition is loaded again while its start offset is inside a batch, and consumers take a
# few records at a time. The broker then tracks overlapping batches. The fix is from December 2025,
# and Pestle's share consumer needs Kafka 4.2, so this is a regression test.
# Result of one run: passes on 4.4.0, in a run that added transactions and compaction.
# No affected release was run.
name: kafka-19954
about: A share partition is loaded again in the middle of a batch.
worlds: [process]
target: {kind: kafka, settings: {group_protocol: share, idempotence: auto}}

workload:
  producers: {count: 1, rate: 3/s, pending: 2}
  send: {timeout: 4s, tries: 6}
  channels: [{name: shared, consumers: 2, in_flight: 5, work: 100ms}]

phases: {warm_up: {acks: 200, within: 2m}, chaos: 10s, quiet: {every: 1h, for: 30s}, recovery: 25s, drain: 90s}

features: {batches: 100%}

faults:
  - {kind: kill, target: consumer, for: 100ms}
  - {group: reload, kind: kill, target: broker, for: 100ms, aim: 20ms..100ms}

properties: [no-data-loss, delivery-guarantee, drain]
