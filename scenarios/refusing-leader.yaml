# yaml-language-server: $schema=schema.json
# The leader's connections are reset, and new ones are refused immediately. Looks
# for clients and brokers that give up permanently, or retry in a busy loop, when a
# connection is refused instead of timing out.
name: refusing-leader
about: A firewall rejects all connections to the leader.
worlds: [sim, process, docker]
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
  chaos: 24s
  quiet: {every: 19s, for: 5s}
  recovery: 4s
  drain: 20s

faults:
  - {kind: refuse, target: leader, times: 2, for: 700ms..2s}
  - {kind: refuse, target: leader, peer: producer, for: 500ms..2s}
  - {kind: refuse, target: follower, for: 700ms..2s}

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
