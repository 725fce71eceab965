# yaml-language-server: $schema=../schema.json
name: nsq-unsafe
about: nsqd with its default settings, which keep queues in memory. It must lose acknowledged messages.
worlds: [process, docker]
target: {kind: nsq}

workload:
  topic: orders
  delivery: at-least-once
  producers: {count: 3, rate: 40/s, pending: 8}
  payload: 100..1099
  send: {timeout: 1s, tries: 4, backoff: 50ms}
  channels:
    - {name: single, consumers: 1, in_flight: 10}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 2%, requeue_delay: 50ms}
  msg_timeout: 5s

phases:
  warm_up: {acks: 100, within: 10s}
  chaos: 30s
  quiet: {every: 10s, for: 4s}
  recovery: 2s
  drain: 30s

faults:
  # Kill a consumer so that its channel builds a backlog in memory, which killing
  # nsqd then destroys.
  - {name: absence, kind: kill, target: consumer-single, times: 3, for: 500ms..700ms}
  - {kind: kill, target: broker, times: 3, for: 200ms..400ms, after: {fault: absence, delay: 200ms..400ms}}
  - {kind: pause, target: broker, for: 300ms..600ms}

# nsqd does not guarantee order.
properties:
  - no-data-corruption
  - no-phantom-messages
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
