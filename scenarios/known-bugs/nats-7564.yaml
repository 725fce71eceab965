# yaml-language-server: $schema=../schema.json
name: nats-7564
about: NATS acknowledges before it syncs, which it does every two minutes, so a power loss destroys all three copies.
baseline: target.settings.sync_interval=always
general: targets/nats
worlds: [process]
target: {kind: nats, nodes: 3, settings: {sync_interval: 2m}}

workload:
  topic: orders
  consume: after-chaos
  producers: {count: 3, rate: 30/s, pending: 8}
  send: {timeout: 2s, tries: 4, backoff: 50ms}
  channels:
    - {name: single, consumers: 1, in_flight: 10}

phases:
  warm_up: {acks: 100, within: 20s}
  chaos: 10s
  recovery: 20s
  drain: 20s

faults:
  - {kind: power-loss, target: brokers, for: 200ms..1s}

properties: [no-data-loss]
