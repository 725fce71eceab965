# yaml-language-server: $schema=schema.json
# Wall clocks jump and all clocks drift, on the leader and on the followers.
# Elections must not depend on the wall clock, and leases and deferrals must not
# depend on which broker's clock is used.
name: clock
about: The brokers' clocks jump, drift and freeze.
worlds: [sim, process, docker]
target: {kind: pestle, nodes: 3}

workload:
  topic: orders
  producers: {count: 2, rate: 20/s, pending: 8}
  payload: 100..1099
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  defer: {share: 20%, by: 500ms..3s}
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 2%, requeue_delay: 100ms, forget: 2%}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 15s}
  chaos: 26s
  quiet: {every: 20s, for: 6s}
  recovery: 4s
  drain: 20s

faults:
  - {kind: clock-jump, target: leader, times: 2, for: 500ms..2s, offset: -10m..10m}
  - {kind: clock-jump, target: follower, for: 500ms..2s, offset: -10m..10m}
  - {kind: clock-drift, target: leader, for: 1s..3s, drift: -100000ppm..100000ppm}
  - {kind: clock-drift, target: follower, for: 1s..3s, drift: -100000ppm..100000ppm}
  - {kind: clock-freeze, target: leader, for: 500ms..1500ms}
  - {kind: kill, target: leader, times: 2, for: 200ms..500ms, after: {acks: 50..300}}

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
  - drain
  - not-early
