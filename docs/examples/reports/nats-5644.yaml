# yaml-language-server: $schema=../../../scenarios/schema.json
# https://github.com/nats-io/nats-server/issues/5644
# The report kills the bucket's leader again and again, while keys are created,
# updated and deleted. This scenario kills each server in turn.
# Result of one run: passes on 2.10.17, with six kills.
name: nats-5644
about: The replicas of a NATS key-value bucket differ after kills.
worlds: [process]
target: {kind: nats, version: 2.10.17, nodes: 3, settings: {sync_interval: 2m}}

workload:
  topic: orders
  values: {keys: 200, rate: 60/s, deletes: 40%}
  producers: {count: 1, rate: 5/s, pending: 8}
  send: {timeout: 2s, tries: 1}
  channels:
    - {name: single, consumers: 1, in_flight: 20, work: 300ms}

phases:
  warm_up: {acks: 20, within: 1m}
  chaos: 5s
  quiet: {every: 1h, for: 26s}
  recovery: 20s
  drain: 1m

faults:
  - {group: kills, kind: kill, target: broker-1, for: 2s}
  - {group: kills, kind: kill, target: broker-2, for: 2s}
  - {group: kills, kind: kill, target: broker-3, for: 2s}
  - {group: kills, kind: kill, target: broker-1, for: 2s}
  - {group: kills, kind: kill, target: broker-2, for: 2s}
  - {group: kills, kind: kill, target: broker-3, for: 2s}

properties: [last-value]
