# yaml-language-server: $schema=schema.json
# The cluster shrinks from three brokers to one, grows to five and shrinks to three
# again, under load and among kills and partitions. Looks for a broker that votes
# before it has the data, a removal that costs the majority, and a change that
# never completes.
name: grow-and-shrink
about: The cluster goes from three brokers to one, to five and back to three, among kills and partitions.
worlds: [sim, process, docker]
target: {kind: pestle, nodes: 3}

workload:
  topic: orders
  producers: {count: 2, rate: 25/s, pending: 8}
  payload: 100..1099
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 2%, requeue_delay: 100ms}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 15s}
  chaos: 24s
  quiet: {every: 18s, for: 6s}
  recovery: 4s
  drain: 20s

faults:
  # Operations run one at a time, in the order in which they become due.
  - {name: shrink, kind: remove, target: leader, count: 2, after: {acks: 20..60}}
  - {name: grow, kind: add, target: broker, count: 4, after: {acks: 100..160}}
  - {kind: remove, target: follower, count: 2, first: drain, after: {acks: 300..360}}

  - {kind: kill, target: leader, for: 100ms..300ms, after: {fault: shrink, delay: 0ms..200ms}}
  - {kind: kill, target: follower, for: 100ms..300ms, after: {fault: grow, delay: 0ms..500ms}}
  - {kind: kill, target: leader, times: 2, for: 100ms..300ms}
  - {kind: partition, target: leader, shape: isolate, times: 2, for: 500ms..1500ms}

  # Silence a producer once, so that sends time out and every seed has retries.
  - {kind: silence, target: producer, for: 1500ms..2s}

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
  - drain
  - comes-back
