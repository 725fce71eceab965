# yaml-language-server: $schema=../schema.json
# A delayed message of an aborted transaction opens a new transaction that is never
# ended. Consumers then either receive no later messages, or receive the aborted
# message with the producer's next transaction.
name: kafka-14402
about: Kafka accepts a message that arrives after its transaction was aborted.
baseline: target.version=3.9.1
general: targets/kafka-alone
worlds: [process]
target: {kind: kafka, version: 3.3.1, settings: {transactions: late-messages, partitions: 4}}

workload:
  topic: orders
  producers: {count: 2, rate: 20/s, pending: 4}
  send: {timeout: 4s, tries: 4, backoff: 50ms}
  channels:
    - {name: single, consumers: 1, in_flight: 20}

phases:
  warm_up: {acks: 20, within: 2m}
  chaos: 15s
  recovery: 20s
  drain: 20s

# Messages that a killed consumer had not committed are redelivered, which is
# allowed.
features: {work: 100%}
faults:
  - {kind: kill, target: consumer, times: 3, for: 100ms..300ms}

properties: [delivery-guarantee]
