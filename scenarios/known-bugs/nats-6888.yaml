# yaml-language-server: $schema=../schema.json
name: nats-6888
about: NATS loses a stream if all its servers are killed soon after it was created.
baseline: target.version=2.10.23
general: targets/nats
worlds: [process]
target: {kind: nats, version: 2.10.22, nodes: 3}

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
  - {kind: kill, target: brokers, for: 200ms..1s}

properties: [no-data-loss]
