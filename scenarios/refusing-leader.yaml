# yaml-language-server: $schema=schema.json
# Every connection of the leader is torn, and whoever comes again is refused at
# once. Tries to have clients and brokers give up for good, or spin, where they
# are answered with a no instead of with nothing.
name: refusing-leader
about: The leader is behind a firewall that rejects.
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

  # A producer that is cut off has its sends time out: some are retried in every seed.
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
