# yaml-language-server: $schema=schema.json
# The leader is paused for longer than an election takes, and resumes in an old term
# with unfinished requests. Looks for acknowledgements, deliveries or responses that
# it sends as leader before it learns of its successor.
name: leader-pause
about: The leader is paused for longer than the election timeout.
worlds: [sim, process, docker]
target: {kind: pestle, nodes: 3}

workload:
  topic: orders
  producers: {count: 4, rate: 20/s, pending: 8}
  payload: 100..1099
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 2%, requeue_delay: 100ms}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 15s}
  chaos: 28s
  quiet: {every: 22s, for: 6s}
  recovery: 4s
  drain: 20s

faults:
  - {kind: pause, target: leader, times: 6, for: 1200ms..2500ms}

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
  - drain

claims: [retried-failed-send]
