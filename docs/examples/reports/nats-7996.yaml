# yaml-language-server: $schema=../../../scenarios/schema.json
# https://github.com/nats-io/nats-server/issues/7996
# One update takes the stream down to one replica and removes the producers'
# subject. The next restores both. The subject is then in the configuration, but
# the leader does not subscribe to it.
name: nats-7996
about: A NATS stream ignores a subject that is added while the stream grows from one replica to three.
baseline: target.version=2.15.4
worlds: [process]
target: {kind: nats, version: 2.12.5, nodes: 3}

workload:
  topic: orders
  producers: {count: 2, rate: 10/s, pending: 8}
  send: {timeout: 2s, tries: 4, backoff: 50ms}
  channels:
    - {name: shared, consumers: 2, in_flight: 20}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 30s}
  chaos: 5s
  quiet: {every: 1h, for: 24s}
  recovery: 20s
  drain: 30s

faults:
  - {group: rescale, kind: admin, action: update-stream, value: '{"num_replicas": 1, "subjects": ["other"]}'}
  - {group: rescale, kind: admin, action: update-stream, value: '{"num_replicas": 3, "subjects": ["other", "orders"]}'}

properties: [no-data-loss, producer-progress, consumer-progress, drain]
