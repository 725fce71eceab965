# yaml-language-server: $schema=schema.json
# While a consumer is down, its backlog fills many journal files and the index is
# evicted from memory. Brokers must read the index back to deliver the backlog, to
# recover after a restart, and to copy it to a lagging or new broker.
name: backlog
about: A backlog whose index is on disk must be delivered, copied and recovered while brokers and their disks fail.
worlds: [sim]
target:
  kind: pestle
  nodes: 3
  knobs: {file_size: 16KiB..32KiB, cache: 1..8KiB, log: 4KiB..16KiB}

workload:
  topic: orders
  producers: {count: 2, rate: 25/s, pending: 8}
  payload: 20..300
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  defer: {share: 0%..10%, by: 200ms..3s}
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 5..50, requeue: 2%..20%, requeue_delay: 0ms..3s}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 15s}
  chaos: 24s
  quiet: {every: 18s, for: 6s}
  recovery: 4s
  drain: 20s

features: {backlog: 100%, batches: 30%, operators: 20%, hang-ups: 20%}

faults:
  - {kind: kill, target: follower, for: 4s..7s}
  - {kind: power-loss, target: leader, times: 1..2, for: 100ms..600ms}
  - {name: at-a-page, kind: kill, target: broker, for: 50ms..300ms, chance: 40%, after: {point: page-read, count: 1..10, delay: 0ms..2ms}}
  - {kind: disk-read-error, target: leader, for: 200ms..2s, rate: 20%..100%, chance: 50%, after: {point: page-read, count: 1..10, process: any}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 30%, after: {point: file-rotated, count: 3..12, delay: 0ms..5ms}}
  - {kind: replace, target: broker, for: 50ms..500ms, chance: 40%, after: {acks: 200..400}}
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
  - invariants
