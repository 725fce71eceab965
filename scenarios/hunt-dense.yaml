# yaml-language-server: $schema=schema.json
# A part of hunt. Leaders change and followers fall behind while the drawn topics
# hold retries, dead letters and replays. The run is short, so that a campaign draws
# many different settings.
name: hunt-dense
about: A short run of three brokers with drawn topics and frequent failovers.
worlds: [sim]
target:
  kind: pestle
  nodes: 3
  knobs: {file_size: 16KiB..96KiB, cache: 1..32KiB, log: 4KiB..32KiB}

network: {latency: 0ms..2ms, spread: 100us..2ms}

workload:
  topic: orders
  producers: {count: 1, rate: 5/s, pending: 8}
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  defer: {share: 60%, by: 2s..5s} # a backlog for the crashes
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
  msg_timeout: 2s

phases:
  warm_up: {acks: 5, within: 15s}
  chaos: 10s
  recovery: 4s
  drain: 25s

features:
  drawn-topics: 100%
  aimed-requests: 70%
  tiny-thresholds: 60%
  tiny-capacities: 40%
  old-cluster: 30%
  slow-disks: 20%
  slow-reads: 30%
  peer-streams: 80%
  disk-throughput: 80%
  one-broker: 50%
  tenants: 25%
few: {faults: 3..7}

faults:
  - {kind: power-loss, target: leader, for: 10ms..400ms, chance: 60%}
  - {kind: kill, target: metadata-leader, for: 10ms..400ms, chance: 30%}
  - {kind: stop, target: broker, for: 10ms..300ms, chance: 50%}
  - {name: all-at-once, kind: power-loss, target: brokers, for: 10ms..300ms, chance: 20%}
  - {name: long-away, kind: kill, target: follower, for: 1500ms..3s, chance: 40%}
  - {kind: partition, target: leader, shape: minority, for: 800ms..2500ms, chance: 50%}
  - {kind: partition, target: broker, shape: one-way, for: 300ms..2s, chance: 20%}
  - {kind: pause, target: broker, for: 600ms..1500ms, chance: 30%}
  - {kind: loss, target: broker, for: 300ms..1500ms, rate: 10%..40%, chance: 30%}
  - {kind: duplicate, target: broker, for: 500ms..2s, rate: 10%..50%, chance: 20%}
  - {kind: disk-stuck, target: broker, for: 100ms..1s, chance: 30%}
  - {kind: disk-full, target: broker, for: 500ms..2s, chance: 20%}
  - {name: long-full, kind: disk-full, target: follower, for: 7s..9s, chance: 25%}
  - {kind: replace, target: broker, for: 50ms..300ms, chance: 15%}

  # Faults at the steps of an operation.
  - {name: at-a-vote, kind: power-loss, target: broker, for: 1ms..100ms, chance: 25%, after: {point: vote-granted, count: 1..4}}
  - {name: at-a-snapshot, kind: power-loss, target: broker, for: 10ms..200ms, chance: 30%, after: {point: snapshot-installed, delay: 0ms..200ms}}
  - {name: anywhere, kind: power-loss, target: broker, times: 2, for: 10ms..200ms, chance: 40%, after: {point: any, count: 1..3}}
  - {name: dark-at-a-step, kind: power-loss, target: broker, times: 3, for: 10ms..200ms, chance: 70%, after: {point: any-step, count: 1..3, delay: 0ms..3ms}}
  - {name: alone-at-a-step, kind: partition, target: broker, shape: isolate, times: 2, for: 300ms..1200ms, chance: 40%, after: {point: any-step, count: 1..3}}
  - {name: swap-at-a-step, kind: remove, target: broker, then: replace, chance: 15%, after: {point: any-step, count: 1..3}}

properties: [no-data-loss, drain, invariants]
