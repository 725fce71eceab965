# https://github.com/apache/kafka/pull/21305
#
# A member that has lost touch with its coordinator joins again with its old ID and epoch 0. While
# the coordinator still knows the member, it answers FENCED_MEMBER_EPOCH. The member is kept out
# until its session ends, so this scenario has Kafka's default session of 45 seconds.
name: kafka-19233
about: A member of a KIP-848 group cannot join again with epoch 0.
baseline: target.version=4.4.0
worlds: [process]
target:
  kind: kafka
  version: 4.1.0
  settings: {group_protocol: consumer, partitions: 2}
  flags: [--override=group.consumer.session.timeout.ms=45000]

workload:
  producers: {count: 1, rate: 20/s, pending: 4}
  send: {timeout: 4s}
  channels: [{name: shared, consumers: 2, in_flight: 20}]

phases: {warm_up: {acks: 100, within: 2m}, chaos: 2s, quiet: {every: 1h, for: 20s}, recovery: 6s, drain: 1m}

faults:
  # Rebalances raise the epochs first, because a member's previous epoch is always accepted.
  - {group: fenced, kind: stop, target: consumer-shared-1, for: 3s}
  - {group: fenced, kind: stop, target: consumer-shared-2, for: 3s}
  - {group: fenced, kind: stop, target: consumer-shared-1, for: 3s}
  - {group: fenced, kind: pause, target: broker, for: 9s}

properties: [consumer-progress, no-data-loss, commit-monotonic]
