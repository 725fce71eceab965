# yaml-language-server: $schema=schema.json
# The leader gets only a fraction of a CPU, or runs out of memory. Looks for a slow
# leader that keeps its followers waiting, and for data that is lost when the kernel
# kills the process.
name: starved-leader
about: The leader is short of CPU time or memory.
worlds: [sim, docker]
target: {kind: pestle, nodes: 3}

workload:
  topic: orders
  producers: {count: 2, rate: 20/s, pending: 8}
  payload: 100..1099
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  defer: {share: 20%, by: 1s..2s} # a backlog for the crashes
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 2%, requeue_delay: 100ms}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 15s}
  chaos: 24s
  quiet: {every: 19s, for: 5s}
  recovery: 4s
  drain: 20s

faults:
  - {kind: cpu-slow, target: leader, times: 2, for: 1s..3s, factor: 20..100}
  - {kind: cpu-slow, target: follower, for: 1s..3s, factor: 50..100}
  - {kind: out-of-memory, target: leader, for: 200ms..1s}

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
