# yaml-language-server: $schema=../schema.json
# In targets/nats, replicas hide the data loss of a single server. This scenario has
# one server that syncs its writes, and restarts fast enough to be killed many
# times. It is a general scenario, not written for a specific bug.
name: nats-alone
about: One NATS server, used as a log or as a queue, under kills, stops, pauses, power losses, a slow disk, and clock and network faults.
worlds: [process, docker]
unsupported: omit
target:
  kind: nats
  draw: pairwise
  settings:
    retention: [limits, interest]
    encryption: [none, chacha, aes]
    compression: [none, s2]
    thresholds: [default, exact]
    consumers: [pull, push]
    purges: [never, finished]

workload:
  topic: orders
  producers: {count: 2, rate: 5/s..30/s, pending: 1..16}
  payload: 100..1099
  send: {timeout: 1s, tries: 4, backoff: 50ms}
  channels:
    - {name: single, consumers: 1, in_flight: 3..20}
    - {name: shared, consumers: 2, in_flight: 4..20, requeue: 0%..5%, requeue_delay: 0ms..100ms, forget: 1%}
  msg_timeout: 1s..2s

phases:
  warm_up: {acks: 20, within: 20s}
  chaos: 80s
  quiet: {every: 68s, for: 12s}
  recovery: 8s
  drain: 1m

features: {work: 30%, touches: 20%, absent-consumers: 20%, large-messages: 30%}

avoidable:
  - name: forward-clock-jump
    reason: The clock jumps only backward, because NATS 2.15.4 may not redeliver a message that was in flight while its clock was hours ahead.
    sets: {faults.jump.offset: -24h..-1s}
  - name: partly-undone-directories
    reason: A power loss undoes all unsynced changes of directories or none, because NATS 2.15.4 stays unhealthy if its probe file comes back (nats-probe-file).
    episodes: [posix, untorn]

# The seeds have episodes for the hazards, and each draws this many more.
episodes: 10

faults:
  - {kind: power-loss, target: broker, times: 5..8, for: 100ms..500ms}
  - {kind: pause, target: broker, chance: 50%, for: 500ms..3s}
  - {name: jump, kind: clock-jump, target: broker, chance: 50%, for: 1s..4s, offset: -24h..24h}
  - {kind: silence, target: broker, chance: 50%, for: 500ms..3s}
  - {kind: reset, target: broker, times: 1..2}

  # Stop all traffic, let the consumers catch up, and then cut the power.
  - {name: lull, kind: stop, target: producer-1, for: 4s..5s}
  - {kind: stop, target: producer-2, for: 4s..5s, after: {fault: lull}}
  - {kind: power-loss, target: broker, for: 100ms..500ms, after: {fault: lull, delay: 2s..3s}}

  - {kind: kill, target: consumer, times: 1..3, for: 100ms..2s}
  - {kind: kill, target: producer, times: 1..2, for: 100ms..1s}

  # A purge is optional, because no message may be finished on every channel yet.
  - {kind: admin, action: purge, times: 3..4, chance: 99.9%, with: purges=finished}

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
