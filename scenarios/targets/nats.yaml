# yaml-language-server: $schema=../schema.json
# The faults that three servers must survive if they sync their writes. This is a
# general scenario, not written for a specific bug.
name: nats
about: Three NATS servers under kills, stops, pauses, partitions, power losses and clock faults, one at a time and all at once.
worlds: [process]
target: {kind: nats, nodes: 3, settings: {retention: [limits, interest]}}

workload:
  topic: orders
  # A server that is catching up syncs each message, which is about 30 per second on
  # a busy machine. Under a higher load it would never catch up.
  producers: {count: 3, rate: 4/s..10/s, pending: 1..16}
  payload: 100..1099
  # Clients that are waiting for a killed server get no error, only a timeout.
  send: {timeout: 2s, tries: 4, backoff: 50ms}
  channels:
    - {name: single, consumers: 1, in_flight: 3..20}
    - {name: shared, consumers: 3, in_flight: 4..20, requeue: 0%..10%, requeue_delay: 0ms..300ms, forget: 0%..2%}
  msg_timeout: 2s..5s

phases:
  warm_up: {acks: 50, within: 30s}
  chaos: 130s
  quiet: {every: 100s, for: 28s}
  # NATS servers wait 4 to 9 seconds before they elect a new leader, and after a
  # partition the kernel takes a few more seconds to retransmit.
  recovery: 20s
  drain: 1m

features: {work: 50%, touches: 30%, absent-consumers: 30%, large-messages: 20%}

faults:
  - {kind: kill, target: brokers, times: 1..2, for: 100ms..2s}
  - {kind: power-loss, target: brokers, times: 1..2, for: 100ms..2s}
  - {kind: kill, target: leader, times: 1..2, for: 100ms..5s}
  - {kind: power-loss, target: broker, chance: 50%, for: 100ms..5s}
  - {kind: stop, target: broker, chance: 50%, times: 1..2, for: 100ms..2s}
  - {kind: pause, target: leader, chance: 50%, times: 1..2, for: 500ms..8s}
  # There is no disk-full fault, because after one a NATS server stores nothing
  # until it is restarted.
  - {kind: disk-slow, target: broker, chance: 25%, for: 1s..4s, factor: 2..10}
  - {kind: disk-stuck, target: broker, chance: 25%, for: 100ms..400ms}
  - {kind: clock-jump, target: broker, times: 1..2, for: 1s..6s, offset: -24h..24h}
  - {kind: clock-drift, target: broker, chance: 50%, for: 1s..6s, drift: -100000ppm..100000ppm}

  # Network faults between servers. Clients still reach every server.
  - {kind: partition, target: leader, shape: minority, for: 3s..12s}
  - {kind: partition, target: metadata-leader, shape: minority, chance: 30%, for: 3s..12s}
  - {kind: partition, target: follower, shape: bridge, chance: 30%, for: 3s..12s}
  - {kind: partition, target: leader, shape: one-way, chance: 30%, for: 3s..12s}
  - {name: apart, kind: partition, target: follower, shape: minority, chance: 40%, for: 5s..12s}
  - {kind: kill, target: leader, for: 100ms..3s, after: {fault: apart, delay: 1s..4s}}
  - {kind: loss, target: broker, chance: 40%, for: 1s..5s, rate: 5%..40%}
  - {kind: latency, target: leader, chance: 40%, for: 1s..5s, delay: 20ms..400ms, jitter: 0ms..200ms}
  - {kind: reset, target: broker, chance: 50%, times: 1..3}

  # Stop all traffic, let the consumers catch up, and then cut the power.
  - {name: lull, kind: stop, target: producer-1, for: 7s..8s}
  - {kind: stop, target: producer-2, for: 7s..8s, after: {fault: lull}}
  - {kind: stop, target: producer-3, for: 7s..8s, after: {fault: lull}}
  - {kind: power-loss, target: brokers, for: 100ms..1s, after: {fault: lull, delay: 5s..6s}}

  - {kind: kill, target: consumer, times: 1..3, for: 100ms..2s}
  - {kind: stop, target: consumer, times: 1..3, for: 100ms..2s}
  - {kind: kill, target: producer, times: 1..2, for: 100ms..1s}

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
