# yaml-language-server: $schema=../schema.json
# A leader records a message's id for deduplication before the message is
# replicated. If it then loses leadership, the message is gone but its id remains,
# so a retry is acknowledged as a duplicate.
name: nats-6415
about: NATS acknowledges a retried message as a duplicate of the first attempt, which was never stored.
baseline: target.version=2.11.4
general: targets/nats
worlds: [process]
target: {kind: nats, version: 2.10.25, nodes: 3}

workload:
  topic: orders
  producers: {count: 4, rate: 100/s, pending: 50}
  send: {timeout: 2s, tries: 4, backoff: 50ms}
  channels:
    - {name: single, consumers: 3, in_flight: 50}

phases:
  warm_up: {acks: 100, within: 20s}
  chaos: 45s
  recovery: 11s
  drain: 20s

faults:
  - {kind: kill, target: brokers, times: 4, for: 100ms..2s}

properties: [no-data-loss]
