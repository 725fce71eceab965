# yaml-language-server: $schema=schema.json
# One broker loses power, and its unsynced data, at critical moments such as between
# a write and its sync or right after a vote. Looks for a broker that forgets what
# it promised the others.
name: power-loss-one
about: One broker at a time loses power.
worlds: [sim, process, docker]
target:
  kind: pestle
  nodes: 3
  knobs: {file_size: 64KiB..256KiB, cache: 1..64KiB}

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
  chaos: 18s
  quiet: {every: 13s, for: 5s}
  recovery: 4s
  drain: 20s

faults:
  - {kind: power-loss, target: leader, times: 2, for: 100ms..500ms}
  - {kind: power-loss, target: follower, for: 100ms..500ms}
  - {kind: power-loss, target: broker, for: 100ms..500ms, after: {point: journal-write, count: 1..150}}
  - {kind: power-loss, target: broker, for: 100ms..500ms, after: {point: journal-sync, count: 1..150}}
  - {kind: power-loss, target: broker, for: 100ms..500ms, after: {point: vote-granted, count: 1..3}}
  - {kind: power-loss, target: broker, for: 100ms..500ms, after: {point: append-received, count: 1..150}}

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
