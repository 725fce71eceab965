# yaml-language-server: $schema=../../../scenarios/schema.json
# The producers restart while the queue's leader is cut off. The first publish of
# a new AMQP channel then blocks that channel for 65 s, although the partition
# lasts only 9 s. In the baseline, the producers keep their channels.
name: rabbitmq-first-publish
about: A RabbitMQ channel that first publishes during a short partition gets no confirmation for 65 s.
baseline: "faults=[{kind: partition, target: leader, shape: minority, for: 9s}]"
worlds: [process]
target: {kind: rabbitmq, version: 4.2.5, nodes: 3}

workload:
  topic: orders
  producers: {count: 3, rate: 10/s, pending: 1}
  payload: 100..1099
  send: {timeout: 3s, tries: 4, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 10}

phases:
  warm_up: {acks: 50, within: 2m}
  chaos: 72s
  quiet: {every: 36s, for: 35s}
  recovery: 15s
  drain: 1m

faults:
  - {name: cut-off, kind: partition, target: leader, shape: minority, for: 9s}
  - {kind: kill, target: producer-1, for: 100ms, after: {fault: cut-off, delay: 6s}}
  - {kind: kill, target: producer-2, for: 100ms, after: {fault: cut-off, delay: 6s}}
  - {kind: kill, target: producer-3, for: 100ms, after: {fault: cut-off, delay: 6s}}

properties: [producer-progress]
