# yaml-language-server: $schema=../schema.json
# The controller indexes the topics whose names have a dot or an underscore, to refuse
# names that collide. Deleting such a topic leaves an empty entry in that index, and every
# later request for a colliding name fails with UNKNOWN_SERVER_ERROR.
name: kafka-14337
about: Kafka cannot create a topic after a topic with a colliding name was deleted.
baseline: target.version=3.3.2
general: targets/kafka
worlds: [process]
target: {kind: kafka, version: 3.3.1, nodes: 1}

workload:
  topic: orders
  producers: {count: 1, rate: 20/s, pending: 4}
  send: {timeout: 4s, tries: 4, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 50}

phases:
  warm_up: {acks: 20, within: 2m}
  chaos: 5s
  recovery: 10s
  drain: 1m

faults:
  - {kind: topics, action: recreate, names: colliding}

properties: [admin-calls]
