# yaml-language-server: $schema=schema.json
# The leader's links have very little bandwidth, so heartbeats queue behind log
# entries and arrive after an election. Looks for mishandled messages from an old
# term, and for queues that grow without limit.
name: clog
about: The leader's links are limited to a few kilobytes per second.
worlds: [sim, process, docker]
target: {kind: pestle, nodes: [3, 5]}

workload:
  topic: orders
  producers: {count: 2, rate: 20/s, pending: 8}
  payload: 100..1099
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 2%, requeue_delay: 100ms}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 15s}
  chaos: 20s
  quiet: {every: 15s, for: 5s}
  recovery: 4s
  drain: 20s

faults:
  - {kind: clog, target: leader, times: 2, for: 1s..2500ms, bytes_per_second: 2KiB..32KiB, delay: 0ms..100ms}
  - {kind: clog, target: leader, peer: follower, times: 2, for: 1s..2500ms, bytes_per_second: 1KiB..16KiB}

  # Cutting off a producer makes its sends time out, so every seed has retries.
  - {kind: silence, target: producer, for: 1200ms..1500ms}

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
  - drain
