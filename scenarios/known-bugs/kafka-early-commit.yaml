# yaml-language-server: $schema=../schema.json
# The Java client's auto-commit and kafka-go's ReadMessage behave like this when
# messages are processed outside the loop that reads them. A committed message is
# never redelivered.
name: kafka-early-commit
about: A Kafka consumer commits messages before processing them, and would lose them if it crashed.
baseline: target.settings.positions=group
worlds: [process]
target: {kind: kafka, settings: {positions: early}}

workload:
  topic: orders
  producers: {count: 2, rate: 40/s, pending: 8}
  send: {timeout: 4s, tries: 4, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 20}

phases:
  warm_up: {acks: 50, within: 2m}
  chaos: 15s
  recovery: 20s
  drain: 30s

features: {work: 100%}

faults:
  - {kind: stop, target: consumer, times: 2, for: 100ms..500ms}

properties: [commit-monotonic]
