# yaml-language-server: $schema=../../../scenarios/schema.json
# Streams with interest retention get one of their consumers deleted and created again,
# while one server at a time is stopped gracefully.
name: nats-interest-consumer
about: A NATS server that was stopped while a consumer was re-created lacks that consumer's new messages.
baseline: workload.topics_with=retention=limits, replicas=3, limit=none, operation!=recreate-topic|change-filter|delete-message|trim|scale|reassign|elect|elect-consumer
worlds: [process]
target: {kind: nats, version: 2.15.4, nodes: 3}

workload:
  topic: orders
  producers: {count: 1, rate: 3/s}
  send: {timeout: 2s, tries: 4, backoff: 50ms}
  channels:
    - {name: single, consumers: 1}
  topics: 24
  topics_with: retention=interest, replicas=3, limit=none, operation!=recreate-topic|change-filter|delete-message|trim|scale|reassign|elect|elect-consumer

phases:
  warm_up: {acks: 5, within: 30s}
  chaos: 24s
  recovery: 20s
  drain: 1m

faults:
  - {kind: stop, target: metadata-follower, times: 2, for: 8s}

properties: [each-topic]
