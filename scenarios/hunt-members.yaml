# yaml-language-server: $schema=schema.json
# A part of hunt. An operator restarts, adds and removes brokers and raises the feature
# level, while links lose packets. The logs are so short that a brief absence needs a
# snapshot. The other parts rarely reach this code.
name: hunt-members
about: A short run in which brokers join, leave and catch up from snapshots over lossy links.
worlds: [sim]
target:
  kind: pestle
  nodes: 3
  knobs: {file_size: 16KiB..64KiB, cache: 1..16KiB, log: 4KiB}

network: {latency: 0ms..2ms, spread: 100us..2ms}

workload:
  topic: orders
  producers: {count: 3, rate: 8/s, pending: 8}
  payload: 100..1099
  send: {timeout: 3s, tries: 5, backoff: 100ms}
  defer: {share: 50%, by: 1s..3s} # a backlog for the crashes
  channels:
    - {name: shared, consumers: 2, in_flight: 8, requeue: 20%, requeue_delay: 0ms..1s}
  msg_timeout: 2s

phases:
  warm_up: {acks: 5, within: 15s}
  chaos: 10s
  recovery: 4s
  drain: 25s

features:
  runbooks: 70%
  drawn-topics: 30%
  aimed-requests: 100%
  tiny-thresholds: 50%
  old-cluster: 30%
  slow-disks: 20%
  slow-reads: 30%
  peer-streams: 80%
  disk-throughput: 80%
few: {faults: 4..7}

faults:
  # Every seed has this fault, because a run in which all faults wait for points in vain tests nothing.
  - {kind: power-loss, target: leader, for: 10ms..400ms}
  - {kind: kill, target: metadata-leader, for: 10ms..400ms, chance: 30%}
  - {name: long-away, kind: kill, target: follower, for: 1s..3s, chance: 50%}
  - {kind: partition, target: leader, shape: minority, for: 1s..2s, chance: 50%}
  - {name: deaf, kind: cut, target: leader, peer: follower, for: 800ms..2s, chance: 50%}
  - {kind: loss, target: broker, for: 2s..6s, rate: 10%..30%, chance: 50%, after: {acks: 1..80}}
  - {kind: reorder, target: broker, for: 2s..6s, rate: 10%..50%, delay: 10ms..300ms, chance: 30%, after: {acks: 1..80}}
  - {kind: duplicate, target: broker, for: 2s..6s, rate: 10%..50%, chance: 20%, after: {acks: 1..80}}
  - {kind: disk-full, target: leader, for: 2s..4s, chance: 35%, after: {acks: 1..80}}
  - {kind: disk-read-error, target: broker, for: 1s..3s, rate: 20%..100%, chance: 25%, after: {acks: 1..80}}

  # Faults while a proposal, an election, a snapshot or a membership change is under way.
  - {name: at-a-forward, kind: power-loss, target: leader, times: 2, for: 10ms..300ms, chance: 60%, after: {point: forwarded, count: 1..100, process: any, delay: 1ms..6ms}}
  - {name: alone-at-a-write, kind: partition, target: leader, shape: minority, for: 1200ms..2500ms, chance: 50%, after: {point: append-received, count: 1..300, process: any}}
  - {name: lossy-election, kind: loss, target: broker, times: 2, for: 300ms..800ms, rate: 30%..50%, chance: 50%, after: {point: vote-granted, count: 1..4}}
  - {name: after-a-snapshot, kind: stop, target: leader, for: 10ms..200ms, chance: 40%, after: {point: snapshot-installed, process: any, delay: 0ms..200ms}}
  - {name: at-a-change, kind: power-loss, target: broker, times: 2, for: 10ms..1500ms, chance: 50%, after: {point: members-changed, count: 1..6, delay: 0ms..5ms}}
  - {name: anywhere, kind: power-loss, target: broker, times: 2, for: 10ms..200ms, chance: 40%, after: {point: any, count: 1..3}}

  # Membership changes while a snapshot or an election is under way.
  - {name: add-at-a-snapshot, kind: add, target: broker, chance: 20%, after: {point: snapshot-sent, count: 1..2, process: any}}
  - {name: swap-at-a-snapshot, kind: remove, target: broker, then: replace, chance: 15%, after: {point: snapshot-received, count: 1..2}}
  - {name: swap-at-a-vote, kind: remove, target: broker, then: replace, chance: 15%, after: {point: vote-asked, count: 1..3}}

properties: [no-data-loss, drain, invariants]
