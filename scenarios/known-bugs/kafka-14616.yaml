# yaml-language-server: $schema=../schema.json
# The broker still has the directories of the deleted topic when it returns. Their topic ID
# does not match the new topic's, so the broker never replicates the new topic.
name: kafka-14616
about: A Kafka broker never catches up with a topic that was re-created while the broker was down.
baseline: target.version=3.7.2
general: targets/kafka
worlds: [process]
target: {kind: kafka, version: 3.6.1, nodes: 3}

workload:
  topic: orders
  producers: {count: 1, rate: 20/s, pending: 4}
  send: {timeout: 2s, tries: 8, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 50}

phases:
  warm_up: {acks: 20, within: 2m}
  chaos: 2s
  recovery: 10s
  drain: 1m

faults:
  - {group: recreate, kind: topics, action: create}
  - {group: recreate, name: away, kind: stop, target: broker, for: 10s}
  - {kind: topics, action: recreate, after: {fault: away, delay: 2s}}

properties: [comes-back]
