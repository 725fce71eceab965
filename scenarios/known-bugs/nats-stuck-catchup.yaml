# yaml-language-server: $schema=../schema.json
# A leader is cut off with unreplicated entries, and all servers are killed just
# after it rejoins. It then requests a catch-up from the new leader, discards the
# response ("Expected first catchup entry to be a snapshot and peerstate, will
# retry") and retries, for most of a minute. A consumer that it leads meanwhile
# delivers nothing. Found by targets/nats with seed 12. About half of the runs
# reproduce it; see docs/results/track-record.md.
name: nats-stuck-catchup
about: A NATS server that was cut off while it was leader does not catch up after a restart.
baseline: target.version=2.12.1
worlds: [process]
target: {kind: nats, version: 2.15.4, nodes: 3}

workload:
  topic: orders
  producers: {count: 3, rate: 6/s, pending: 8}
  send: {timeout: 2s, tries: 4, backoff: 50ms}
  channels:
    - {name: single, consumers: 1, in_flight: 10}
    - {name: shared, consumers: 2, in_flight: 10}

phases:
  warm_up: {acks: 50, within: 30s}
  chaos: 71s
  quiet: {every: 42s, for: 28s}
  recovery: 20s
  drain: 1m

faults:
  - {name: alone, kind: partition, target: leader, shape: minority, for: 11s, after: {acks: 200}}
  - {kind: kill, target: brokers, for: 1s..2s, after: {fault: alone, delay: 12s..13s}}

properties: [comes-back]
