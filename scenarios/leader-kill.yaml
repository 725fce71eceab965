# yaml-language-server: $schema=schema.json
# The leader is killed repeatedly. Looks for the loss of acknowledged messages that
# only a majority has, for duplicates of unacknowledged ones, and for long periods
# without a leader.
name: leader-kill
about: The topic's leader is killed twelve times, and another broker must take over.
worlds: [sim, process, docker]
target: {kind: pestle, nodes: 3}

workload:
  topic: orders
  producers: {count: 3, rate: 30/s, pending: 8}
  payload: 100..1099
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 2%, requeue_delay: 100ms}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 15s}
  chaos: 46s
  quiet: {every: 20s, for: 6s}
  recovery: 4s
  drain: 20s

faults:
  - {kind: kill, target: leader, times: 12, for: 300ms..800ms}

  # Pause all brokers once, so that sends time out and every seed has retries.
  - {kind: pause, target: brokers, for: 1100ms..1400ms}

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
