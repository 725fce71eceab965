# yaml-language-server: $schema=../../../scenarios/schema.json
# A stream with interest retention and one replica moves to another server, while its
# consumers requeue half of the messages. No server fails.
name: nats-interest-move
about: A NATS stream with interest retention loses unacknowledged messages when it moves to another server.
baseline: target.settings.retention=limits
worlds: [process]
target: {kind: nats, version: 2.15.4, nodes: 3, settings: {retention: interest, replicas: one}}

workload:
  topic: orders
  producers: {count: 2, rate: 10/s}
  send: {timeout: 2s, tries: 4, backoff: 50ms}
  channels:
    - {name: shared, consumers: 2, in_flight: 20, requeue: 50%, requeue_delay: 3s}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 30s}
  chaos: 2s
  drain: 1m

faults:
  - {group: move, kind: reassign, target: leader, times: 2}

properties: [no-data-loss]
