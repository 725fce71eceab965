# yaml-language-server: $schema=schema.json
# A part of hunt. Nearly all CPU time goes to the drawn topics, and hardly any
# fault widens the bounds by which they are checked.
name: hunt-lean
about: One broker with drawn topics, and at most a restart.
worlds: [sim]
target:
  kind: pestle
  knobs: {file_size: 16KiB..64KiB, cache: 1..16KiB}

network: {latency: 0ms..1ms, spread: 100us..1ms}

workload:
  topic: orders
  producers: {count: 1, rate: 1/s, pending: 8}
  send: {tries: 4}
  defer: {share: 100%, by: 3s..6s} # a backlog for the crashes
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
  msg_timeout: 3s

phases:
  warm_up: {acks: 1, within: 15s}
  chaos: 16s
  drain: 25s

features:
  drawn-topics: 100%
  aimed-requests: 60%
  tiny-thresholds: 60%
  tiny-capacities: 50%
  old-cluster: 30%
  slow-disks: 20%
  slow-reads: 30%
  disk-throughput: 80%
  tenants: 15%
  bursts: 10%

faults:
  - {kind: power-loss, target: broker, for: 1ms..100ms, chance: 30%}

properties: [invariants]
