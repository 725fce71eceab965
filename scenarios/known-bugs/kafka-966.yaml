# yaml-language-server: $schema=../schema.json
# The controller runs in its own process. Otherwise no broker could be removed from
# the in-sync replicas while two of the three are paused. KIP-966 fixes the bug for
# clusters created with Kafka 4.1 or later.
name: kafka-966
about: Kafka elects the last in-sync replica although it lost data in a power loss, and the other replicas truncate their logs.
baseline: target.version=4.4.0
general: targets/kafka
worlds: [process]
target: {kind: kafka, version: 4.0.0, nodes: 3, settings: {controller: apart}}

workload:
  topic: orders
  consume: after-chaos
  producers: {count: 3, rate: 40/s, pending: 8}
  send: {timeout: 2s, tries: 4, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 50}

phases:
  warm_up: {acks: 100, within: 2m}
  chaos: 25s
  recovery: 10s
  drain: 1m

faults:
  - {name: alone, kind: pause, target: followers, for: 12s..14s}
  - {kind: power-loss, target: leader, for: 100ms..500ms, after: {fault: alone, delay: 6s..8s}}

properties: [no-data-loss]
