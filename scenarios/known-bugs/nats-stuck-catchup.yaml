# yaml-language-server: $schema=../schema.json
# A leader is cut off with entries that nobody else has, and all servers are killed just
# after it is back. It then asks the new leader to catch it up, throws the answer away
# ("Expected first catchup entry to be a snapshot and peerstate, will retry") and asks again,
# for most of a minute. If it leads a consumer meanwhile, that delivers nothing. Found by
# targets/nats, seed 12. About every second run shows it; see docs/track-record.md.
name: nats-stuck-catchup
about: A server of NATS that had been cut off as leader does not catch up after a restart.
control: target.version=2.12.1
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
