# yaml-language-server: $schema=schema.json
# All brokers lose power at once, so only synced data survives. Looks for a message
# that was acknowledged before a majority had synced it. The brokers restart at
# different times, and the first may lack entries that the last one has.
name: power-loss-all
about: All brokers lose power at once, and restart one by one.
worlds: [sim, process, docker]
target:
  kind: pestle
  nodes: [3, 5]
  knobs: {file_size: 64KiB..256KiB, cache: 1..64KiB}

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
  chaos: 20s
  quiet: {every: 15s, for: 5s}
  recovery: 4s
  drain: 20s

faults:
  # Pause a consumer so that acknowledged messages exist only on the brokers' disks.
  # Without a backlog, even a broker that never syncs would lose nothing.
  - {name: behind, kind: pause, target: consumer-ordered, times: 2, for: 3s..4s}
  - {kind: power-loss, target: brokers, times: 2, for: 100ms..1s, after: {fault: behind, delay: 500ms..1s}}
  - {kind: power-loss, target: brokers, for: 100ms..1s, after: {point: ack, count: 1..150, process: any, delay: 0ms..2ms}}
  - {kind: power-loss, target: majority, for: 100ms..1s, after: {point: journal-write, count: 1..300, process: any}}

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
  - ack-finality
  - drain
