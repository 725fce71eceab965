# yaml-language-server: $schema=schema.json
# A sync fails, and its data never becomes durable. The broker must exit without
# acknowledging or voting again, and recover from its durable data. Looks for an
# entry, vote or term that is relied on although it was only in memory.
name: fsync-error
about: Syncs fail on the leader and on a follower. The broker exits and is restarted.
worlds: [sim, docker]
target: {kind: pestle, nodes: 3}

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
  chaos: 18s
  quiet: {every: 13s, for: 5s}
  recovery: 4s
  drain: 20s

faults:
  - {kind: fsync-error, target: leader, times: 2, for: 300ms..1s, count: 1}
  - {kind: fsync-error, target: follower, times: 2, for: 300ms..1s, count: 1..2}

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
