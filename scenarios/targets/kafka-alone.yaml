# yaml-language-server: $schema=../schema.json
# Unlike targets/kafka, this has one broker that syncs its writes. Producers use
# transactions, and the network delays some of their requests. This is a general
# scenario. Its delayed requests are the triggers of kafka-14402 and kafka-17754 in
# known-bugs, and of kafka-19446 in docs/examples/reports.
name: kafka-alone
about: One Kafka broker with transactions under kills, stops, pauses, power losses and network faults.
worlds: [process, docker]
unsupported: omit
target:
  kind: kafka
  draw: pairwise
  settings:
    partitions: 4
    transactions: [late-markers, late]
    compression: [none, gzip, snappy, lz4, zstd]
    cleanup: [delete, compact]
    log_compression: [producer, uncompressed, zstd]
    timestamps: [create, append]
    preallocate: ["no", "yes"]
    index: [sparse, dense]
    delete_delay: [1m, none]
    # A seed draws only the protocols that target.version has.
    group_protocol: [classic, consumer, share]
  flags: [--override=log.flush.interval.messages=1]

application: {builtin: copier, effects: {topic: copies}}

workload:
  topic: orders
  producers: {count: 2, rate: 10/s..30/s, pending: 1..8}
  payload: 100..1099
  send: {timeout: 4s, tries: 4, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 1..50}
    - {name: shared, consumers: 2, in_flight: 1..50}

phases:
  warm_up: {acks: 20, within: 2m}
  chaos: 100s
  # A broker takes some seconds to start, and longer on a busy machine.
  quiet: {every: 70s, for: 30s}
  recovery: 25s
  drain: 1m

features: {work: 100%, batches: 70%}

# The seeds have episodes for the hazards, and each draws this many more.
episodes: 3

faults:
  - {kind: power-loss, target: broker, for: 100ms..1s, when: last}
  - {kind: kill, target: broker, for: 100ms..1s}
  - {kind: pause, target: broker, chance: 50%, for: 500ms..8s}
  - {kind: silence, target: broker, chance: 50%, for: 500ms..3s}
  - {kind: loss, target: broker, chance: 50%, for: 1s..3s, rate: 5%..40%}
  - {kind: latency, target: broker, chance: 50%, for: 1s..3s, delay: 20ms..400ms, jitter: 0ms..200ms}
  - {kind: reset, target: broker, times: 3..4}
  - {kind: kill, target: consumer-shared, times: 2..3, for: 100ms..2s}
  - {kind: kill, target: consumer-single, times: 1..3, for: 100ms..2s}
  - {kind: kill, target: producer, times: 1..2, for: 100ms..1s}
  - {kind: kill, target: application, times: 1..2, for: 100ms..1s}
  - {kind: cut-connection, target: producer, count: 1, chance: 70%, for: 5s..12s}

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
  - position-consistency
  - commit-monotonic
  - transaction-isolation
