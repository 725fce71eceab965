# The run whose cost docs/results/performance.md compares across the worlds.
name: bench-worlds
about: Ten seconds of 50 messages/s through one broker, which is killed twice.
worlds: [sim, process, docker]
target: {kind: pestle}
workload:
  topic: orders
  delivery: at-least-once
  producers: {count: 2, rate: 25/s, pending: 4}
  payload: 100..1099
  send: {timeout: 400ms, tries: 4, backoff: 50ms}
  channels:
    - {name: shared, consumers: 2, in_flight: 10}
  msg_timeout: 5s
phases:
  warm_up: {acks: 10, within: 10s}
  chaos: 10s
  recovery: 2s
  drain: 30s
faults:
  - {kind: kill, target: broker, times: 2, for: 100ms..500ms}
properties: [no-data-corruption, no-phantom-messages, no-data-loss]
