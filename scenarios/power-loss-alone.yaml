# yaml-language-server: $schema=schema.json
# One broker on a slow disk loses power repeatedly under steady load. Syncs are
# slow, so there is always unsynced data. Looks for an acknowledgement that did not
# wait for its sync.
name: power-loss-alone
about: One broker on a slow disk loses power repeatedly.
worlds: [sim, docker]
target: {kind: pestle, disk: slow}

workload:
  topic: orders
  producers: {count: 3, rate: 40/s, pending: 8}
  payload: 100..1099
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  # A message that was already consumed cannot be lost, so defer half of the
  # messages.
  defer: {share: 50%, by: 300ms..2s}
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 1%, requeue_delay: 50ms}
  msg_timeout: 5s

phases:
  warm_up: {acks: 50, within: 15s}
  chaos: 25s
  quiet: {every: 18s, for: 5s}
  recovery: 4s
  drain: 20s

faults:
  - {kind: power-loss, target: broker, times: 8, for: 50ms..300ms}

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
  - not-early
