# yaml-language-server: $schema=../schema.json
# The faults that a broker must survive if it syncs durable messages before it
# acknowledges them. This is a general scenario, not written for a specific bug.
# Each seed runs the ungrouped faults and one of the groups, so seeds 1 to 3 cover
# all groups.
name: activemq
about: One ActiveMQ Artemis broker under kills, stops, pauses, power losses, and clock, disk and network faults.
worlds: [process, docker]
unsupported: omit
target: {kind: activemq, settings: {thresholds: low}}

workload:
  topic: orders
  producers: {count: 3, rate: 10/s..60/s, pending: 1..16}
  payload: 100..1099
  send: {timeout: 2s, tries: 4, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 1..20}
    - {name: shared, consumers: 3, in_flight: 2..20, requeue: 0%..10%}

phases:
  warm_up: {acks: 50, within: 1m}
  chaos: 100s
  # A broker takes 3 to 7 seconds to start, and longer on a busy machine.
  quiet: {every: 90s, for: 40s}
  recovery: 30s
  drain: 2m

features: {work: 50%, huge-messages: 50%}
few: {groups: 1}

avoidable:
  - name: failed-writes
    reason: No episode fails a write, because Artemis 2.40.0 can acknowledge a message whose write has failed.
    episodes: [failing-writes]

# The seeds have episodes for the hazards, and each draws this many more.
episodes: 6

faults:
  - {kind: pause, target: broker, times: 1..2, for: 500ms..5s}
  - {kind: disk-stuck, target: broker, chance: 50%, for: 100ms..2s}
  - {kind: clock-jump, target: broker, chance: 50%, for: 1s..6s, offset: -24h..24h}
  - {kind: clock-drift, target: broker, chance: 50%, for: 1s..6s, drift: -100000ppm..100000ppm}
  - {kind: silence, target: broker, chance: 50%, for: 500ms..3s}
  - {kind: loss, target: broker, chance: 50%, for: 1s..3s, rate: 5%..40%}
  - {kind: latency, target: broker, chance: 50%, for: 1s..3s, delay: 20ms..400ms, jitter: 0ms..200ms}
  - {kind: reset, target: broker, times: 3..4}
  - {kind: cut-connection, target: producer, chance: 70%, for: 8s..12s}
  - {kind: cut-connection, target: consumer, chance: 70%, for: 8s..12s}
  - {kind: kill, target: consumer, times: 1..3, for: 100ms..2s}
  - {kind: kill, target: producer, times: 1..2, for: 100ms..1s}

  # Kills that come before the broker has loaded its journal, or just after.
  - {group: crash-loop, name: crash, kind: kill, target: broker, for: 100ms}
  - {kind: kill, target: same, for: 100ms, after: {fault: crash, delay: 1s..6s, repeat: 3..5}}

  # A restart on a full disk.
  - {group: full-disk, name: full, kind: disk-full, target: broker, for: 10s..15s}
  - {kind: kill, target: same, for: 100ms..1s, after: {fault: full, delay: 100ms..3s}}

  # The broker closes a connection that has been silent for 60 seconds.
  - {group: long-partition, kind: silence, target: broker, for: 65s..75s}

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
