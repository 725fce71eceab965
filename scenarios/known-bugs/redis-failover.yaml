# yaml-language-server: $schema=../schema.json
# A paused primary is replaced by a replica. When it resumes, it still acts as the
# primary and acknowledges the waiting writes. It then becomes a replica and
# discards them.
name: redis-failover
about: A Redis primary acknowledges writes that no replica has, and a failover loses them.
baseline: target.settings.acks=all
worlds: [process]
target: {kind: redis, nodes: 3, settings: {acks: primary}}

workload:
  topic: orders
  consume: after-chaos
  producers: {count: 3, rate: 50/s, pending: 8}
  send: {timeout: 2s, tries: 8, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 50}

phases:
  # A sentinel needs 10 seconds to learn a new replica's primary, and promotes no
  # replica before that.
  warm_up: {acks: 1800, within: 1m}
  # A sentinel also needs 10 seconds to demote the old primary.
  chaos: 29s
  recovery: 10s
  drain: 2m

faults:
  - {kind: pause, target: leader, for: 4500ms..5500ms, after: {acks: 100..1000}}

properties: [no-data-loss]
