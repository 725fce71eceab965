# https://github.com/rabbitmq/rabbitmq-server/issues/17504, with the steps of
# https://github.com/rabbitmq/rabbitmq-server/issues/17199
# A quorum queue changes its state machine version only when every member has the
# new one. Removing the last old member does not trigger that change. The feature
# flag rabbitmq_4.0.0 then makes clients send commands that the queue cannot apply.
name: rabbitmq-17504
about: After an upgrade from 3.13, a feature flag makes RabbitMQ confirm and drop messages.
baseline: faults.0.count=3
worlds: [process]
target: {kind: rabbitmq, version: 3.13.7, nodes: 3}

workload:
  topic: orders
  producers: {count: 2, rate: 10/s, pending: 4}
  send: {timeout: 3s, tries: 4, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 10}

phases:
  warm_up: {acks: 50, within: 2m}
  chaos: 1s
  recovery: 35s
  drain: 30s

faults:
  - {group: upgrade, kind: upgrade, target: broker-1, version: 4.2.5, count: 2, for: 100ms}
  # An election after the removal would change the state machine version.
  - {group: upgrade, kind: reassign, target: broker-3}
  - {group: upgrade, kind: remove, target: broker-3}
  - {group: upgrade, kind: admin, action: enable-feature-flags, value: rabbitmq_4.0.0}
  # A producer that sends in the new format, and a consumer that subscribes in it.
  - {group: upgrade, kind: kill, target: producer-1, for: 3s}
  - {group: upgrade, kind: pause, target: producer-2, for: 3s}
  - {group: upgrade, kind: kill, target: consumer, for: 1s}

properties: [no-data-loss]
