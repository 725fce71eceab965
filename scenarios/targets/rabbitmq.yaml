# yaml-language-server: $schema=../schema.json
# The faults that three nodes must survive with quorum queues, which sync a message
# before they confirm it. This is a general scenario, not written for a specific
# bug.
name: rabbitmq
about: Three RabbitMQ nodes under kills, stops, pauses, partitions, power losses, slow disks and clock faults, one at a time and all at once.
worlds: [process]
target: {kind: rabbitmq, nodes: 3}

workload:
  topic: orders
  producers: {count: 3, rate: 10/s..40/s, pending: 1..16}
  payload: 100..1099
  send: {timeout: 3s, tries: 4, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 1..20}
    - {name: shared, consumers: 3, in_flight: 2..20, requeue: 0%..10%}

phases:
  warm_up: {acks: 50, within: 2m}
  chaos: 140s
  # A node takes 10 to 20 seconds to start, and longer on a busy machine.
  quiet: {every: 90s, for: 45s}
  recovery: 35s
  drain: 2m

features: {work: 50%}

faults:
  # These come last, because the cluster is down for a long time after all nodes
  # fail, and other faults would have no effect. Pausing a consumer first builds a
  # backlog that could be lost.
  - {name: behind, kind: pause, target: consumer-single, for: 5s, when: last}
  - {kind: power-loss, target: brokers, for: 100ms..2s, after: {fault: behind, delay: 1s..2s}}
  - {kind: kill, target: leader, for: 100ms..5s}
  - {kind: power-loss, target: broker, chance: 50%, for: 100ms..5s}
  - {kind: stop, target: broker, chance: 50%, for: 100ms..2s}
  - {kind: pause, target: broker, times: 1..3, for: 500ms..8s}
  - {kind: disk-slow, target: broker, chance: 50%, for: 1s..4s, factor: 2..10}
  - {kind: disk-stuck, target: broker, chance: 50%, for: 100ms..2s}
  - {kind: clock-jump, target: broker, chance: 50%, for: 1s..6s, offset: -24h..24h}
  - {kind: clock-drift, target: broker, chance: 50%, for: 1s..6s, drift: -100000ppm..100000ppm}
  # Network faults between nodes. Clients still reach every node.
  - {kind: partition, target: leader, shape: minority, for: 5s..15s}
  - {kind: partition, target: follower, shape: bridge, chance: 40%, for: 5s..15s}
  - {kind: partition, target: leader, shape: one-way, chance: 40%, for: 5s..15s}
  - {kind: loss, target: broker, chance: 40%, for: 1s..5s, rate: 5%..40%}
  - {kind: latency, target: leader, chance: 40%, for: 1s..5s, delay: 20ms..400ms, jitter: 0ms..200ms}
  - {kind: reset, target: consumer, chance: 50%, times: 1..3}
  - {kind: kill, target: consumer, times: 1..3, for: 100ms..2s}
  - {kind: kill, target: producer, times: 1..2, for: 100ms..1s}

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
