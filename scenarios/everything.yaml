# yaml-language-server: $schema=schema.json
# A swarm test of a cluster of three or five brokers: each seed draws its own mix
# from most faults that a cluster must survive. Looks for lost, duplicated or
# reordered messages that need several faults at once, such as a leader that is
# killed while a link is cut and a disk is slow.
name: everything
about: Most faults that a cluster must survive; each seed has its own mix.
worlds: [sim, process, docker]
target:
  kind: pestle
  nodes: [3, 5]
  durability: fsync
  # Sizes are small, so that files rotate, message bodies are read back from disk,
  # and lagging brokers need snapshots.
  knobs: {file_size: 16KiB..256KiB, cache: 1..64KiB, log: 4KiB..256KiB}

network: {latency: 0ms..2ms, spread: 100us..2ms, asymmetry: 0%..25%, slower_by: 0ms..4ms}

workload:
  topic: orders
  delivery: at-least-once
  producers: {count: 2, rate: 8/s..25/s, pending: 1..16}
  payload: 100..1099
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  defer: {share: 5%..20%, by: 200ms..3s}
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 2..20, requeue: 5%..30%, requeue_delay: 0ms..2s, forget: 0%..4%}
  msg_timeout: 1s..4s

phases:
  warm_up: {acks: 40, within: 15s}
  chaos: 24s
  quiet: {every: 10s, for: 5s}
  recovery: 4s
  drain: 25s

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
  slow-disks: 15%
  operators: 30%
  maintenance: 15%
  runbooks: 50%
  near-limits: 15%
  no-heartbeats: 10%
  other-topics: 15%
  tenants: 40%
  side-topics: 25%
  bursts: 20%
  ephemeral: 20%
  drawn-topics: 75% # it does not count towards few.features
  # These apply only in simulation, and do not count towards few.features.
  tiny-thresholds: 50%
  tiny-capacities: 25%
  old-cluster: 50%
  limits: 20%
  long-waits: 35%
  wrong-starts: 10%
  one-broker: 40%
few: {features: 1..4, faults: 2..12}

# Features that need real sockets and descriptors. They apply only with --world process.
process:
  resource-checks: 100%
  blocked-readers: 60%
  broken-links: 40%
  long-partitions: 20%
  idle-crowd: 30%
  crash-loops: 30%

faults:
  # Every seed has these faults, so that it has retries and a recovery.
  - {name: cut-off, kind: silence, target: producer, for: 2600ms..3200ms}
  - {kind: power-loss, target: leader, times: 2, for: 100ms..600ms}

  # Process and machine faults.
  - {kind: kill, target: leader, times: 1..2, for: 50ms..600ms, chance: 50%}
  - {kind: kill, target: metadata-leader, for: 50ms..600ms, chance: 20%}
  - {kind: kill, target: broker, times: 1..2, for: 50ms..2s, chance: 40%, after: {acks: 1..200}}
  - {name: cut-short, kind: kill, target: broker, for: 5ms..200ms, count: 3..6, chance: 25%}
  - {name: dark-again, kind: power-loss, target: broker, for: 5ms..200ms, count: 3..6, chance: 25%, after: {acks: 1..200}}
  - {kind: stop, target: leader, for: 50ms..500ms, chance: 20%, after: {acks: 1..200}}
  - {kind: stop, target: broker, for: 50ms..500ms, chance: 15%}
  - {kind: pause, target: leader, for: 500ms..2s, chance: 25%}
  - {kind: pause, target: broker, for: 50ms..2s, chance: 20%, after: {acks: 1..200}}
  - {kind: power-loss, target: follower, for: 50ms..2s, chance: 30%}
  - {name: long-away, kind: kill, target: follower, for: 3s..7s, chance: 25%}
  - {name: later-power-losses, kind: power-loss, target: leader, times: 1..2, for: 1ms..300ms, chance: 30%, after: {acks: 1..200}}
  - {kind: out-of-memory, target: broker, for: 50ms..600ms, chance: 40%, after: {acks: 1..200}}
  - {kind: cpu-slow, target: leader, for: 300ms..2s, factor: 2..50, chance: 22%, after: {acks: 1..200}}
  - {kind: cpu-slow, target: broker, for: 300ms..2s, factor: 2..100, chance: 22%, after: {acks: 1..200}}

  # Faults on several brokers at once.
  - {kind: kill, target: majority, for: 500ms..3s, chance: 15%}
  - {kind: power-loss, target: majority, for: 100ms..1s, chance: 15%, after: {point: ack, count: 1..200, process: any, delay: 0ms..2ms}}
  - {kind: power-loss, target: brokers, for: 50ms..1s, chance: 15%}
  - {name: all-at-a-write, kind: power-loss, target: brokers, for: 50ms..1s, chance: 15%, after: {point: journal-write, count: 1..500, process: any}}
  - {kind: pause, target: brokers, for: 100ms..1s, chance: 10%}

  # Faults during short critical sections of the broker's code.
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 25%, after: {point: journal-write, count: 1..150}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 25%, after: {point: journal-sync, count: 1..150}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 15%, after: {point: ack, count: 1..80, delay: 0ms..5ms}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 15%, after: {point: ledger-written, count: 1..60}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 15%, after: {point: file-rotated, count: 1..4, delay: 0ms..5ms}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 15%, after: {point: checkpoint-written, count: 1..4}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 15%, after: {point: file-removed, count: 1..3}}
  - {name: recycled, kind: power-loss, target: broker, for: 50ms..300ms, chance: 15%, after: {point: file-recycled, count: 1..4, delay: 0ms..5ms}}
  - {name: moved, kind: power-loss, target: broker, for: 50ms..300ms, chance: 15%, after: {point: body-moved, count: 1..20, delay: 0ms..5ms}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 15%, after: {point: recovery-rewrite, count: 1..2, delay: 0ms..5ms}}
  - {kind: kill, target: broker, for: 50ms..300ms, chance: 15%, after: {point: recovery-torn-tail}}
  - {kind: kill, target: leader, for: 50ms..300ms, chance: 15%, after: {point: redelivery, count: 1..5}}
  - {kind: kill, target: leader, for: 50ms..300ms, chance: 15%, after: {point: requeue-due, count: 1..5}}
  - {kind: kill, target: leader, for: 50ms..300ms, chance: 10%, after: {point: lease-expired}}
  - {kind: reset, target: consumer, chance: 15%, after: {point: delivery, count: 1..150}}

  # Faults during elections and replication.
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 30%, after: {point: vote-granted, count: 1..6}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 15%, after: {point: vote-asked, count: 1..3}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 20%, after: {point: append-received, count: 1..200}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 20%, after: {point: tail-truncated, count: 1..2}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 15%, after: {point: lead-gained, count: 1..3}}
  - {kind: kill, target: leader, for: 50ms..300ms, chance: 15%, after: {point: lead-gained, count: 1..6, process: any, delay: 0ms..50ms}}
  - {kind: kill, target: leader, for: 50ms..300ms, chance: 20%, after: {point: forwarded, count: 1..100, process: any, delay: 0ms..5ms}}
  - {kind: kill, target: leader, for: 50ms..300ms, chance: 15%, after: {point: proposed-again, count: 1..5, process: any}}
  - {kind: kill, target: broker, for: 50ms..300ms, chance: 15%, after: {point: snapshot-sent, count: 1..2, delay: 0ms..5ms}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 15%, after: {point: snapshot-received}}
  - {kind: partition, target: leader, shape: isolate, for: 500ms..1500ms, chance: 15%, after: {point: snapshot-received, process: any, delay: 0ms..2ms}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 15%, after: {point: snapshot-installed}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 10%, after: {point: bodies-fetched, count: 1..20}}
  - {kind: power-loss, target: broker, for: 50ms..300ms, chance: 10%, after: {point: members-changed}}

  # Faults at randomly chosen points of the broker's code.
  - {name: dark-anywhere, kind: power-loss, target: broker, times: 3, for: 50ms..300ms, chance: 50%, after: {point: any, count: 1..3}}
  - {name: paused-anywhere, kind: pause, target: broker, times: 2, for: 600ms..1500ms, chance: 50%, after: {point: any, count: 1..3}}
  - {name: stopped-anywhere, kind: stop, target: broker, times: 3, for: 50ms..300ms, chance: 30%, after: {point: any, count: 1..3, process: any}}
  - {name: alone-anywhere, kind: partition, target: broker, shape: isolate, times: 2, for: 300ms..1500ms, chance: 50%, after: {point: any, count: 1..3, process: any}}
  - {name: lossy-anywhere, kind: loss, target: leader, times: 2, for: 500ms..1500ms, rate: 20%..50%, chance: 50%, after: {point: any, count: 1..3, process: any}}

  # Faults that outlast every timeout. A broker keeps a client waiting for at most 5
  # s, and a majority must work on its own within the recovery bound of 4 s.
  - {name: long-down, kind: kill, target: majority, for: 5s..8s, chance: 8%, when: last}
  - {name: long-stuck, kind: disk-stuck, target: leader, for: 6s..8s, chance: 8%, when: last}
  - {name: long-pause, kind: pause, target: leader, for: 6s..8s, chance: 4%, when: last}

  # Disk faults.
  - {kind: disk-full, target: leader, for: 500ms..3s, chance: 30%}
  - {name: long-full, kind: disk-full, target: leader, for: 3s..6s, chance: 25%}
  - {kind: disk-full, target: broker, for: 200ms..2s, chance: 30%, after: {acks: 1..200}}
  - {kind: disk-slow, target: leader, for: 200ms..2s, factor: 2..200, chance: 15%, after: {acks: 1..200}}
  - {kind: disk-slow, target: broker, for: 200ms..3s, factor: 2..500, chance: 25%, after: {acks: 1..200}}
  - {kind: disk-stuck, target: broker, for: 50ms..1s, chance: 40%, after: {acks: 1..200}}
  - {name: leader-stuck, kind: disk-stuck, target: leader, for: 50ms..1s, chance: 30%, after: {acks: 1..200}}
  - {kind: disk-read-error, target: broker, for: 200ms..2s, rate: 1%..100%, chance: 20%, after: {acks: 1..200}}
  - {name: unread-page, kind: disk-read-error, target: broker, for: 200ms..2s, rate: 50%..100%, chance: 20%, after: {point: page-read, count: 1..3}}
  - {kind: disk-write-short, target: broker, for: 100ms..1s, count: 1..2, chance: 40%, after: {acks: 1..200}}
  - {kind: fsync-error, target: leader, for: 100ms..1s, count: 1..2, chance: 35%}
  - {kind: fsync-error, target: broker, for: 100ms..1s, count: 1..2, chance: 35%, after: {acks: 1..200}}

  # Faults that destroy data, which only a minority may suffer, so they all hit the
  # same one or two brokers. A damaged broker may keep running and become leader,
  # and then reads the damaged data.
  - {name: rot, kind: bit-rot, target: broker, for: 500ms..3s, count: 1..30, chance: 15%}
  - {kind: kill, target: broker, for: 50ms..300ms, after: {fault: rot, delay: 10ms..400ms}}
  - {name: rot-that-stays, kind: bit-rot, target: broker, for: 5s..9s, count: 200..1000, chance: 25%, after: {acks: 1..200}}
  - {kind: misdirected-write, target: broker, for: 200ms..1s, rate: 1%..20%, chance: 25%, after: {acks: 1..200}}
  - {kind: lost-write, target: broker, for: 200ms..1s, rate: 1%..20%, chance: 20%, after: {acks: 1..200}}
  - {kind: wipe, target: broker, for: 50ms..500ms, chance: 45%, after: {acks: 1..150}}
  - {kind: replace, target: broker, for: 50ms..500ms, chance: 30%, after: {acks: 50..250}}
  - {name: slow-to-learn, kind: clog, target: leader, for: 1s..3s, bytes_per_second: 2KiB..32KiB, delay: 0ms..20ms, chance: 40%, after: {point: learner-asked, process: any, delay: 0ms..200ms}}

  # Clock faults.
  - {kind: clock-jump, target: leader, for: 100ms..2s, offset: -10m..10m, chance: 15%, after: {acks: 1..200}}
  - {kind: clock-jump, target: broker, for: 100ms..2s, offset: -10m..10m, chance: 20%, after: {acks: 1..200}}
  - {name: reboot, kind: power-loss, target: broker, for: 100ms..1s, chance: 25%}
  - {name: reset-clock, kind: clock-jump, target: broker, for: 1s..4s, offset: -10m..10m, after: {fault: reboot, delay: 1ms..100ms}} # the broker restarts with a wrong clock
  - {kind: clock-drift, target: leader, for: 500ms..4s, drift: -50000ppm..50000ppm, chance: 35%, after: {acks: 1..200}}
  - {kind: clock-drift, target: broker, for: 500ms..4s, drift: -50000ppm..50000ppm, chance: 35%, after: {acks: 1..200}}
  - {kind: clock-freeze, target: broker, for: 50ms..1500ms, chance: 30%, after: {acks: 1..200}}

  # Network faults between brokers. Clients still reach every broker.
  - {kind: partition, target: leader, shape: minority, for: 300ms..3s, chance: 25%}
  - {kind: partition, target: leader, shape: majority, for: 300ms..2s, chance: 15%, after: {acks: 1..200}}
  - {kind: partition, target: leader, shape: isolate, for: 300ms..2s, chance: 15%, after: {acks: 1..200}}
  - {kind: partition, target: metadata-leader, shape: minority, for: 300ms..2s, chance: 15%, after: {acks: 1..200}}
  - {kind: partition, target: broker, shape: halves, for: 300ms..2s, chance: 15%, after: {acks: 1..200}}
  - {kind: partition, target: follower, shape: bridge, for: 300ms..2s, chance: 15%, after: {acks: 1..200}}
  - {kind: partition, target: leader, shape: one-way, for: 300ms..2s, chance: 15%, after: {acks: 1..200}}
  - {kind: partition, target: follower, shape: one-way, for: 300ms..2s, chance: 15%, after: {acks: 1..200}}
  - {kind: cut, target: leader, peer: follower, for: 100ms..2s, chance: 20%, after: {acks: 1..200}}
  - {kind: clog, target: leader, for: 300ms..2s, bytes_per_second: 1KiB..64KiB, delay: 0ms..100ms, chance: 28%, after: {acks: 1..200}}
  - {kind: clog, target: leader, peer: follower, for: 300ms..2s, bytes_per_second: 1KiB..16KiB, chance: 28%, after: {acks: 1..200}}
  - {kind: latency, target: leader, for: 200ms..2s, delay: 5ms..200ms, jitter: 0ms..200ms, chance: 40%, after: {acks: 1..200}}
  - {kind: loss, target: leader, peer: follower, for: 200ms..2s, rate: 1%..50%, chance: 35%, after: {acks: 1..200}}
  - {kind: loss, target: broker, for: 200ms..2s, rate: 1%..50%, chance: 35%, after: {acks: 1..200}}
  - {kind: jam, target: leader, for: 200ms..2s, chance: 22%, after: {acks: 1..200}}
  - {kind: jam, target: broker, peer: consumer, for: 200ms..2s, chance: 22%, after: {acks: 1..200}}
  - {kind: reorder, target: broker, for: 200ms..2s, rate: 1%..50%, delay: 1ms..200ms, chance: 45%, after: {acks: 1..200}}
  - {kind: duplicate, target: broker, for: 200ms..2s, rate: 1%..50%, chance: 45%, after: {acks: 1..200}}
  - {kind: corrupt, target: leader, for: 200ms..2s, rate: 1%..30%, chance: 45%, after: {acks: 1..200}}
  - {kind: refuse, target: broker, for: 100ms..1s, chance: 35%, after: {acks: 1..200}}
  - {kind: reset, target: broker, chance: 20%, after: {acks: 1..200}}
  - {kind: half-open, target: broker, for: 50ms..800ms, chance: 42%, after: {acks: 1..200}}
  - {kind: silence, target: leader, for: 300ms..2s, chance: 15%, after: {acks: 1..200}}
  - {kind: silence, target: broker, for: 100ms..2s, chance: 15%, after: {acks: 1..200}}

  # Network faults between clients and brokers, and faults of the client processes.
  - {kind: partition, target: producer, shape: halves, for: 100ms..800ms, chance: 15%}
  - {kind: partition, target: consumer, shape: ring, for: 100ms..800ms, chance: 15%}
  - {kind: cut, target: producer, peer: leader, for: 100ms..800ms, chance: 15%}
  - {kind: cut, target: consumer, peer: leader, for: 100ms..800ms, chance: 15%}
  - {kind: latency, target: consumer, peer: broker, for: 200ms..2s, delay: 5ms..200ms, jitter: 0ms..100ms, chance: 40%}
  - {kind: reset, target: producer, times: 1..2, chance: 20%}
  - {kind: half-open, target: consumer, for: 50ms..800ms, chance: 42%}
  - {kind: silence, target: consumer, for: 100ms..1s, chance: 15%}
  - {kind: kill, target: producer, times: 1..2, for: 50ms..500ms, chance: 30%}
  - {kind: kill, target: consumer, times: 1..2, for: 50ms..500ms, chance: 30%}
  - {kind: stop, target: consumer, for: 50ms..500ms, chance: 15%}
  - {kind: pause, target: producer, for: 50ms..800ms, chance: 15%}
  - {kind: pause, target: consumer, for: 50ms..800ms, chance: 15%}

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
  - invariants
