# yaml-language-server: $schema=../schema.json
# The faults that three brokers must survive in the recommended configuration, with
# every message on at least two of them. This is a general scenario, not written for
# a specific bug.
name: kafka
about: Three Kafka brokers under kills, stops, pauses, partitions, power losses and slow disks.
worlds: [process]
target: {kind: kafka, nodes: 3, settings: {partitions: 3, controller: [brokers, apart]}}

workload:
  topic: orders
  producers: {count: 4, rate: 20/s..80/s, pending: 1..16}
  payload: 100..1099
  send: {timeout: 2s, tries: 8, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 1..50}
    - {name: shared, consumers: 3, in_flight: 1..50}

phases:
  warm_up: {acks: 100, within: 1m}
  chaos: 4m
  quiet: {every: 90s, for: 30s}
  recovery: 15s
  drain: 1m

faults:
  - {kind: kill, target: leader, times: 2..3, for: 100ms..5s}
  - {kind: kill, target: metadata-leader, times: 1..2, for: 100ms..5s}
  - {kind: kill, target: broker, times: 1..2, for: 100ms..5s}
  - {kind: stop, target: broker, times: 1..2, for: 100ms..5s}
  # The session timeout is three seconds, so some paused leaders are replaced.
  - {kind: pause, target: leader, times: 2, for: 1s..8s}
  - {kind: pause, target: follower, times: 1..2, for: 1s..8s}
  # One broker at a time, because the others keep its unsynced data only in memory.
  - {kind: power-loss, target: broker, times: 1..2, for: 100ms..2s}
  # The last in-sync replica goes down, and is the first to return.
  - {name: alone, kind: pause, target: followers, for: 8s..14s}
  - {kind: power-loss, target: leader, for: 100ms..2s, after: {fault: alone, delay: 5s..7s}}
  - {kind: disk-slow, target: broker, chance: 50%, for: 1s..4s, factor: 2..10}
  - {kind: disk-stuck, target: broker, chance: 50%, for: 100ms..2s}
  # Network faults between brokers. Clients still reach every broker.
  - {kind: partition, target: leader, shape: minority, for: 2s..10s}
  - {kind: partition, target: metadata-leader, shape: minority, chance: 40%, for: 2s..10s}
  - {kind: partition, target: follower, shape: bridge, chance: 40%, for: 2s..10s}
  - {kind: partition, target: leader, shape: one-way, chance: 40%, for: 2s..10s}
  # Network faults between all processes.
  - {kind: silence, target: broker, chance: 40%, for: 2s..10s}
  - {kind: silence, target: consumer-shared, chance: 50%, for: 2s..10s}
  - {kind: loss, target: broker, chance: 40%, for: 1s..5s, rate: 5%..40%}
  - {kind: latency, target: leader, chance: 40%, for: 1s..5s, delay: 20ms..400ms, jitter: 0ms..200ms}
  - {kind: reset, target: broker, chance: 50%, times: 1..3}
  - {kind: kill, target: consumer-shared, times: 2, for: 100ms..2s}
  - {kind: kill, target: producer, times: 2, for: 100ms..2s}

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
  - position-consistency
  - ack-position-order
  - poll-monotonic
  - commit-monotonic
  - exclusive-delivery
  - wrong-destination
