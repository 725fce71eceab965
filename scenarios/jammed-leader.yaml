# yaml-language-server: $schema=schema.json
# What the leader sends and is sent is held back and arrives seconds later, all at
# once. Tries to have entries, votes and acknowledgements of a term that is over
# taken for news, and a publish that was given up stored a second time.
name: jammed-leader
about: Traffic of the leader is held and comes in bursts.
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
  - {kind: jam, target: leader, times: 2, for: 800ms..2500ms}
  - {kind: jam, target: leader, peer: follower, for: 800ms..2s}
  - {kind: jam, target: consumer, peer: leader, for: 500ms..2s}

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
