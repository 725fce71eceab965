# yaml-language-server: $schema=schema.json
# A rolling upgrade from an older release to this binary, while brokers are killed
# and partitioned. Looks for data or messages of one release that the other cannot
# read. Name the older release, and optionally roll back instead of finalizing:
#
#   pestle run upgrade --set target.program=/path/to/older/pestle
#   pestle run upgrade --set target.program=/path/to/older/pestle --set faults.0.then=rollback
name: upgrade
about: Three brokers are upgraded one at a time from the release in target.program, among kills and partitions.
worlds: [process]
target:
  kind: pestle
  nodes: 3
  # Sizes are small, so that both releases write checkpoints and send snapshots.
  knobs: {file_size: 64KiB..256KiB, cache: 16KiB..64KiB, log: 16KiB..256KiB}

workload:
  topic: orders
  producers: {count: 2, rate: 25/s, pending: 8}
  payload: 100..1099
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  defer: {share: 10%, by: 200ms..2s}
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 5%, requeue_delay: 100ms}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 30s}
  chaos: 24s
  quiet: {every: 18s, for: 6s}
  recovery: 4s
  drain: 30s

faults:
  # Each broker stays down for a while, so that the releases run side by side.
  - {kind: upgrade, target: brokers, for: 1s..2s, then: finalize, after: {acks: 20..100}}
  - {kind: kill, target: leader, times: 2, for: 100ms..500ms}
  - {kind: kill, target: broker, times: 2, for: 100ms..500ms, chance: 99.9%}
  - {kind: partition, target: leader, shape: isolate, times: 2, for: 500ms..1500ms}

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
  - comes-back
