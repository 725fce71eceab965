# yaml-language-server: $schema=schema.json
# A channel is moved back while retention discards the oldest messages and brokers
# fail. Looks for retained messages that the replay misses, and for cancelled or
# deleted ones that return. Some seeds also have a topic whose messages expire.
name: retention-replay
about: A channel replays its topic while retention trims it and brokers fail.
worlds: [sim, process]
target:
  kind: pestle
  nodes: 3
  knobs: {file_size: 16KiB..128KiB, cache: 1..64KiB, log: 4KiB..64KiB}

workload:
  topic: orders
  producers: {count: 1, rate: 10/s, pending: 8}
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  defer: {share: 50%, by: 1s..3s} # a backlog for the crashes
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
  msg_timeout: 3s

phases:
  warm_up: {acks: 20, within: 15s}
  chaos: 32s
  quiet: {every: 16s, for: 8s}
  recovery: 4s
  drain: 25s

features:
  replay: 100%
  expiry: 50%

process:
  resource-checks: 100%

faults:
  - {kind: kill, target: broker, times: 2, for: 100ms..800ms}
  - {kind: power-loss, target: broker, for: 100ms..800ms}
  - {name: all-at-once, kind: power-loss, target: brokers, for: 100ms..500ms, chance: 30%}
  - {name: long-away, kind: kill, target: broker, for: 2s..4s, chance: 30%}
  - {kind: stop, target: broker, for: 100ms..500ms, chance: 40%}
  - {kind: partition, target: leader, shape: minority, for: 500ms..2s, chance: 40%}
  - {kind: pause, target: broker, for: 500ms..2s, chance: 30%}

properties:
  - conservation
  - replay-completeness
  - stays-gone
  - no-data-loss
  - drain
  - invariants
