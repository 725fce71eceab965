# yaml-language-server: $schema=../schema.json
# A leader that is stopped gracefully hands over its partitions without the messages
# that it acknowledged last. The producers see no error.
name: kafka-20554
about: Kafka with acks=1 loses acknowledged messages when leadership is moved gracefully.
baseline: target.settings.acks=all
worlds: [process]
target: {kind: kafka, nodes: 3, settings: {acks: leader}}

workload:
  topic: orders
  consume: after-chaos
  producers: {count: 4, rate: 100/s, pending: 16}
  send: {timeout: 2s, tries: 8, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 50}

phases:
  warm_up: {acks: 100, within: 2m}
  chaos: 30s
  recovery: 10s
  drain: 1m

faults:
  - {kind: stop, target: leader, times: 2, for: 100ms..1s}

properties: [no-data-loss]
