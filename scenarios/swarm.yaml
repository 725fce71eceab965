# yaml-language-server: $schema=schema.json
name: swarm
about: Every fault that one broker must survive; each seed has its own mix.
worlds: [sim, docker]
target:
  kind: pestle
  durability: fsync
  # Sizes are small, so that files rotate and are removed, and message bodies are
  # read back from disk.
  knobs: {file_size: 64KiB..256KiB, cache: 1..16KiB, log: 4KiB..32KiB}

# Round trips are short enough for a consumer with one message in flight to
# catch up after a fault.
network: {latency: 0ms..2ms, spread: 100us..2ms, asymmetry: 0%..25%, slower_by: 0ms..4ms}

workload:
  topic: orders
  delivery: at-least-once
  producers: {count: 2, rate: 5/s..20/s, pending: 1..16}
  payload: 100..1099
  send: {timeout: 400ms, tries: 4, backoff: 50ms}
  defer: {share: 5%..20%, by: 200ms..3s}
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 1..20, requeue: 5%..30%, requeue_delay: 0ms..2s, forget: 0%..4%}
  msg_timeout: 1s..5s

phases:
  warm_up: {acks: 50, within: 10s}
  chaos: 22s
  quiet: {every: 8s, for: 3s}
  recovery: 2s
  drain: 15s

# Each seed gets only a few features and a few of the faults below, because too many
# at once hide each other's effects. To remove these limits, use --set
# few.features=100 --set few.faults=200.
features:
  batches: 20%
  edges: 15%
  mistakes: 20%
  large-messages: 15%
  stragglers: 25%
  long-deferrals: 20%
  far-deferrals: 15%
  silence: 30%
  patience: 15%
  work: 20%
  touches: 20%
  late-answers: 20%
  again: 20%
  credit: 20%
  breaks: 20%
  hang-ups: 20%
  slow-readers: 20%
  slow-reconnects: 15%
  absent-consumers: 15%
  backlog: 15%
  late-channels: 20%
  small-files: 20%
  uneven-nodes: 15%
  operators: 30%
  near-limits: 15%
  no-heartbeats: 10%
  other-topics: 15%
  tenants: 40%
  side-topics: 25%
  bursts: 20%
  ephemeral: 20%
  # These apply only in simulation, and do not count towards few.features.
  tiny-thresholds: 50%
  old-cluster: 50%
  limits: 20%
  long-waits: 35%
  wrong-starts: 10%
  one-broker: 40%
few: {features: 1..4, faults: 2..10}

faults:
  # Every seed has these faults, so that it has retries and a recovery.
  - {kind: power-loss, target: broker, times: 2, for: 300ms..600ms}

  # Faults of the broker's process and machine.
  - {kind: kill, target: broker, times: 1..2, for: 50ms..500ms, chance: 50%}
  - {name: cut-short, kind: kill, target: broker, for: 5ms..200ms, count: 3..6, chance: 25%}
  - {name: dark-again, kind: power-loss, target: broker, for: 5ms..200ms, count: 3..6, chance: 25%, after: {acks: 1..200}}
  - {kind: stop, target: broker, for: 50ms..300ms, chance: 20%}
  - {kind: pause, target: broker, for: 50ms..800ms, chance: 30%}
  - {name: more-power-losses, kind: power-loss, target: broker, times: 1..2, for: 1ms..250ms, chance: 60%}
  - {kind: out-of-memory, target: broker, for: 50ms..300ms, chance: 8%, after: {acks: 1..200}}
  - {kind: cpu-slow, target: broker, for: 200ms..2s, factor: 2..50, chance: 8%, after: {acks: 1..200}}

  # Crashes during short critical sections of the broker's code.
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 30%, after: {point: journal-write, count: 1..150}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 30%, after: {point: journal-sync, count: 1..150}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 20%, after: {point: ack, count: 1..150, delay: 0ms..5ms}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 20%, after: {point: ledger-written, count: 1..60}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 20%, after: {point: file-rotated, count: 1..4, delay: 0ms..5ms}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 20%, after: {point: checkpoint-written, count: 1..4}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 20%, after: {point: file-removed, count: 1..3}}
  - {name: recycled, kind: power-loss, target: broker, for: 50ms..300ms, chance: 20%, after: {point: file-recycled, count: 1..4, delay: 0ms..5ms}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 20%, after: {point: recovery-rewrite, count: 1..2, delay: 0ms..5ms}}
  - {kind: kill, target: broker, for: 50ms..300ms, chance: 20%, after: {point: recovery-torn-tail}}
  - {kind: kill, target: broker, for: 50ms..300ms, chance: 20%, after: {point: redelivery, count: 1..5}}
  - {kind: kill, target: broker, for: 50ms..300ms, chance: 20%, after: {point: requeue-due, count: 1..5}}
  - {kind: kill, target: broker, for: 50ms..300ms, chance: 20%, after: {point: lease-expired}}
  - {kind: reset, target: consumer, chance: 20%, after: {point: delivery, count: 1..150}}

  # Disk faults.
  - {kind: disk-full, target: broker, for: 200ms..2s, chance: 25%}
  - {name: long-full, kind: disk-full, target: broker, for: 3s..5s, chance: 20%}
  - {name: full-for-long, kind: disk-full, target: broker, for: 10s..15s, chance: 10%, when: last} # long enough for all queues to empty
  - {kind: disk-slow, target: broker, for: 200ms..2s, factor: 2..50, chance: 30%}
  - {kind: disk-stuck, target: broker, for: 50ms..800ms, chance: 30%}
  - {kind: disk-read-error, target: broker, for: 200ms..2s, rate: 1%..100%, chance: 25%}
  - {kind: disk-write-short, target: broker, for: 100ms..1s, count: 1..2, chance: 25%}
  - {kind: fsync-error, target: broker, for: 100ms..1s, count: 1..2, chance: 30%}

  # Clock faults.
  - {kind: clock-jump, target: broker, for: 100ms..2s, offset: -10m..10m, chance: 25%}
  - {name: reboot, kind: power-loss, target: broker, for: 601ms..900ms, chance: 25%}
  - {name: reset-clock, kind: clock-jump, target: broker, for: 500ms..2s, offset: -10m..10m, after: {fault: reboot, delay: 1ms..50ms}} # the broker restarts with a wrong clock
  - {kind: clock-drift, target: broker, for: 500ms..4s, drift: -50000ppm..50000ppm, chance: 25%}
  - {kind: clock-freeze, target: broker, for: 50ms..1s, chance: 25%}

  # Network faults. Those that target a client can overlap with the broker's faults.
  - {kind: partition, target: producer, shape: halves, for: 100ms..800ms, chance: 20%}
  - {kind: partition, target: consumer, shape: isolate, for: 100ms..800ms, chance: 20%}
  - {kind: partition, target: broker, shape: ring, for: 100ms..800ms, chance: 15%}
  - {kind: partition, target: producer, shape: bridge, for: 100ms..800ms, chance: 15%}
  - {kind: partition, target: broker, shape: one-way, for: 100ms..800ms, chance: 15%}
  - {kind: partition, target: consumer, shape: one-way, for: 100ms..800ms, chance: 15%}
  - {kind: cut, target: consumer, peer: broker, for: 100ms..800ms, chance: 20%}
  - {kind: clog, target: producer, peer: broker, for: 200ms..2s, bytes_per_second: 1KiB..64KiB, delay: 0ms..100ms, chance: 20%}
  - {kind: latency, target: consumer, peer: broker, for: 200ms..2s, delay: 5ms..200ms, jitter: 0ms..100ms, chance: 20%}
  - {kind: latency, target: broker, for: 200ms..2s, delay: 5ms..100ms, jitter: 0ms..100ms, chance: 15%}
  - {kind: loss, target: producer, peer: broker, for: 200ms..2s, rate: 1%..30%, chance: 20%}
  - {kind: jam, target: consumer, for: 100ms..1s, chance: 8%, after: {acks: 1..200}}
  - {kind: reorder, target: broker, for: 200ms..2s, rate: 1%..50%, delay: 1ms..100ms, chance: 8%, after: {acks: 1..200}}
  - {kind: duplicate, target: broker, for: 200ms..2s, rate: 1%..50%, chance: 8%, after: {acks: 1..200}}
  - {kind: refuse, target: broker, for: 100ms..800ms, chance: 8%, after: {acks: 1..200}}
  - {kind: reset, target: broker, chance: 20%}
  - {kind: reset, target: producer, times: 1..2, chance: 25%}
  - {kind: half-open, target: broker, for: 50ms..800ms, chance: 15%}
  - {kind: half-open, target: consumer, for: 50ms..800ms, chance: 20%}
  - {kind: silence, target: broker, for: 100ms..800ms, chance: 15%}
  - {kind: silence, target: producer, for: 100ms..1s, chance: 20%}
  - {kind: silence, target: consumer, for: 100ms..1s, chance: 20%}

  # Faults of the client processes.
  - {kind: kill, target: producer, times: 1..2, for: 50ms..500ms, chance: 40%}
  - {kind: kill, target: consumer, times: 1..2, for: 50ms..500ms, chance: 40%}
  - {kind: stop, target: consumer, for: 50ms..500ms, chance: 20%}
  - {kind: pause, target: producer, for: 50ms..800ms, chance: 20%}
  - {kind: pause, target: consumer, for: 50ms..800ms, chance: 20%}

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
  - flow-control
  - not-early
