# yaml-language-server: $schema=schema.json
# Bits flip on the disk of one broker, which is then killed and must recover from
# the damaged files. It must deliver no damaged message, stop counting as a replica,
# and report that. The other brokers have all the data, and their leader is killed
# too.
name: bit-rot-one
about: Bits flip on the disk of one broker, which is killed and finds the damage when it restarts.
worlds: [sim, docker]
target:
  kind: pestle
  nodes: 3
  knobs: {file_size: 64KiB..128KiB, cache: 1..16KiB}

workload:
  topic: orders
  producers: {count: 2, rate: 20/s, pending: 8}
  payload: 100..1099
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  defer: {share: 20%, by: 1s..2s} # a backlog for the crashes
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 2%, requeue_delay: 100ms}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 15s}
  chaos: 22s
  quiet: {every: 16s, for: 6s}
  recovery: 4s
  drain: 20s

faults:
  - {name: rot, kind: bit-rot, target: broker, for: 2s..4s, count: 1..50}
  - {kind: kill, target: broker, for: 100ms..400ms, after: {fault: rot, delay: 100ms..1s}}
  - {kind: kill, target: leader, times: 2, for: 200ms..500ms}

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
