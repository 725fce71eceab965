# yaml-language-server: $schema=../../../scenarios/schema.json
# https://github.com/rabbitmq/rabbitmq-server/issues/12625
# A retry queue dead-letters to its work queue through the default exchange, and
# stops forwarding after a restart. The report has no steps that reproduce this, and
# suspects earlier upgrades. This scenario has its topology and the restarts.
# Result of one run: passes on 4.2.5.
name: rabbitmq-12625
about: A RabbitMQ quorum queue never forwards its dead letters after a restart.
worlds: [process]
target: {kind: rabbitmq, version: 4.2.5, nodes: 3, settings: {dead_lettering: at-least-once}}

workload:
  topic: orders
  producers: {count: 2, rate: 10/s, pending: 8}
  send: {timeout: 3s, tries: 4, backoff: 100ms}
  channels:
    - {name: shared, consumers: 2, in_flight: 10, requeue: 20%}

phases:
  warm_up: {acks: 50, within: 2m}
  chaos: 5s
  quiet: {every: 1h, for: 28s}
  recovery: 25s
  drain: 1m

faults:
  - {group: restarts, kind: stop, target: leader, for: 1s}
  - {group: restarts, kind: kill, target: leader, for: 1s}

properties: [no-data-loss, drain]
