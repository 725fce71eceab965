# yaml-language-server: $schema=schema.json
# When the leader's disk is full, it must refuse publishes or hand over leadership,
# without a false acknowledgement or a lost message. Publishing must resume when
# there is space again.
name: disk-full-leader
about: The leader's disk is full for a while.
worlds: [sim, docker]
target:
  kind: pestle
  nodes: 3
  # Files are small, so that new ones are needed while the disk is full.
  knobs: {file_size: 32KiB..48KiB, cache: 1..64KiB}

workload:
  topic: orders
  producers: {count: 2, rate: 20/s, pending: 8}
  payload: 100..1099
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  # Deferred messages keep old files from being reused, which would need no space.
  defer: {share: 50%, by: 10s..15s}
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 10%, requeue_delay: 500ms}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 15s}
  chaos: 22s
  quiet: {every: 13s, for: 5s}
  recovery: 4s
  drain: 30s

faults:
  # A broker creates the next journal file as soon as it starts using the current
  # one.
  - {kind: disk-full, target: leader, times: 2, for: 1500ms..2s, after: {point: file-rotated, count: 1..3}}
  - {kind: disk-full, target: leader, for: 1s..2s}
  - {kind: disk-write-short, target: leader, times: 2, for: 1500ms..2s, count: 1}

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
