# https://github.com/redpanda-data/redpanda/issues/9571
#
# A consume-transform-produce loop commits its offsets in its transactions, and still processes a
# record twice. The report is about Redpanda 23.1, which Pestle cannot install, so this file runs
# the workload on Kafka. To test another cluster, list its brokers under target.running.
# Result of one run: passes on Kafka 4.4.0, in a run that added KIP-848 groups, zstd
# and reads from followers.
name: redpanda-9571
about: A transactional copier processes each record once, while it and the brokers fail.
worlds: [process]
target: {kind: kafka, nodes: 3, settings: {partitions: 4}}

application: {builtin: copier, instances: 2, effects: {topic: copies}, guarantee: exactly-once}

workload:
  delivery: idempotent
  producers: {count: 2, rate: 20/s, pending: 8}
  send: {timeout: 2s, tries: 8, backoff: 100ms}
  channels: [{name: control, consumers: 2, in_flight: 50}]

phases: {warm_up: {acks: 100, within: 2m}, chaos: 25s, quiet: {every: 1h, for: 20s}, recovery: 15s, drain: 1m}

faults:
  - {kind: kill, target: application-1, times: 2, for: 100ms..500ms}
  # This instance loses its partitions, and wakes up with an open transaction.
  - {kind: pause, target: application-2, for: 9s}
  - {group: brokers, kind: kill, target: leader, for: 100ms..1s}

properties: [no-data-loss, delivery-guarantee]
