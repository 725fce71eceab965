name: many
about: Faults of several kinds, most of them irrelevant to the failure.
worlds: [sim]
target: {kind: pestle, durability: memory, knobs: {file_size: 128KiB, cache: 16KiB}}
workload:
  topic: orders
  producers: {count: 3, rate: 20/s, pending: 4}
  payload: 100..400
  send: {timeout: 400ms, tries: 4, backoff: 50ms}
  channels:
    - {name: a, consumers: 1, in_flight: 1}
    - {name: b, consumers: 2, in_flight: 5, requeue: 5%, requeue_delay: 50ms}
  msg_timeout: 2s
phases:
  warm_up: {acks: 20, within: 10s}
  chaos: 20s
  quiet: {every: 8s, for: 2s}
  recovery: 1s
  drain: 10s
faults:
  - {kind: kill, target: broker, times: 2, for: 100ms..300ms}
  - {kind: power-loss, target: broker, for: 100ms..300ms}
  - {name: freeze, kind: pause, target: broker, for: 300ms..500ms}
  - {kind: kill, target: producer, for: 100ms..300ms, after: {fault: freeze, delay: 50ms}}
  - {name: absence, kind: kill, target: consumer-a, for: 500ms..700ms}
  - {kind: kill, target: broker, for: 100ms..300ms, after: {fault: absence, delay: 200ms..300ms}}
  - {kind: disk-slow, target: broker, for: 1s, factor: 10}
  - {kind: clock-jump, target: broker, for: 1s, offset: -1m..1m}
  - {kind: partition, target: producer, shape: halves, for: 300ms}
  - {kind: reset, target: consumer-b}
properties: [no-data-corruption, no-phantom-messages, message-ordering, no-data-loss]
claims: [retried-failed-send]
