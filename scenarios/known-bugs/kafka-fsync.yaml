# yaml-language-server: $schema=../schema.json
# Replicas do not help if all of them lose power at once, so one broker is enough
# here.
name: kafka-fsync
about: Kafka acknowledges messages before they are on disk, and leaves flushing to the kernel.
baseline: target.flags=[--override=log.flush.interval.messages=1]
worlds: [process]
target: {kind: kafka}

workload:
  topic: orders
  consume: after-chaos
  producers: {count: 3, rate: 40/s, pending: 8}
  send: {timeout: 2s, tries: 4, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 50}

phases:
  warm_up: {acks: 100, within: 2m}
  chaos: 10s
  recovery: 30s
  drain: 30s

faults:
  - {kind: power-loss, target: broker, for: 200ms..1s}

properties: [no-data-loss]
