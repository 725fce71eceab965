# yaml-language-server: $schema=schema.json
# Load that is too large to simulate: the workload shares real brokers with other
# users, who leave millions of messages unread or hundreds of uploads unfinished.
name: neighbours
about: A cluster is shared with other users. Each seed has its own mix of users and faults.
worlds: [process, docker]
target:
  kind: pestle
  nodes: 3
  knobs: {file_size: 16KiB..256KiB, cache: 1..16MiB, log: 4KiB..64KiB}

workload:
  topic: orders
  producers: {count: 2, rate: 15/s..30/s, pending: 8}
  payload: 100..1099
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  defer: {share: 5%, by: 200ms..3s}
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 5%, requeue_delay: 100ms}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 15s}
  chaos: 26s
  quiet: {every: 18s, for: 8s}
  recovery: 5s
  drain: 25s

features:
  neighbours: 100%
  unread-backlog: 50%
  stalled-uploads: 25%
  uneven-nodes: 25%
  batches: 25%
  edges: 25%
  large-messages: 35%
  stragglers: 20%
  backlog: 20%

faults:
  # Every seed has these faults, so that it has retries and a recovery.
  - {kind: pause, target: brokers, for: 1100ms..1400ms}
  - {kind: kill, target: leader, for: 100ms..600ms}

  - {kind: kill, target: metadata-leader, for: 100ms..600ms, chance: 25%}
  - {kind: stop, target: broker, for: 100ms..500ms, chance: 25%}
  - {name: long-away, kind: kill, target: follower, for: 3s..6s, chance: 30%}
  - {kind: replace, target: broker, for: 100ms..500ms, chance: 50%, when: last} # lasts until the backlog is copied
  - {kind: kill, target: consumer, for: 50ms..500ms, chance: 25%}

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
  - drain
  - bounded-memory
  - comes-back
  - invariants
