# yaml-language-server: $schema=schema.json
name: first-light
about: One broker under load is killed repeatedly, and so are its clients.
worlds: [sim, process, docker]
target: {kind: pestle, durability: fsync}

workload:
  topic: orders
  delivery: at-least-once
  producers: {count: 3, rate: 80/s, pending: 8}
  payload: 100..1099
  send: {timeout: 400ms, tries: 4, backoff: 50ms}
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 1%, requeue_delay: 50ms}
  msg_timeout: 5s

phases:
  warm_up: {acks: 200, within: 10s}
  chaos: 40s
  quiet: {every: 15s, for: 5s}
  recovery: 2s
  drain: 15s

faults:
  # Kill the broker under load, once for so long that producers give up.
  - {kind: kill, target: broker, times: 3..4, for: 200ms..600ms}
  - {name: outage, kind: kill, target: broker, for: 2s..3s}
  - {kind: stop, target: broker, for: 100ms..300ms}

  # A paused broker does not respond, so sends have an unknown outcome. A producer
  # that is killed meanwhile dies between a send and its acknowledgement.
  - {name: freeze, kind: pause, target: broker, times: 2, for: 600ms..900ms}
  - {kind: kill, target: producer, times: 2, for: 100ms..500ms, after: {fault: freeze, delay: 50ms..200ms}}

  # While its consumer is down, the ordered channel builds a backlog. The broker is
  # then killed with acknowledged messages that were never delivered.
  - {name: absence, kind: kill, target: consumer-ordered, times: 2, for: 500ms..700ms}
  - {kind: kill, target: broker, times: 2, for: 200ms..400ms, after: {fault: absence, delay: 200ms..400ms}}

  - {kind: kill, target: consumer-shared, times: 2, for: 100ms..500ms, after: {acks: 500..2500}}
  - {kind: stop, target: producer, for: 100ms..500ms}

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee

claims:
  - retried-failed-send
  - gave-up-after-last-retry
  - duplicate-consumed
  - unknown-later-seen
  - consumer-resumed-after-kill
  - producer-killed-between-attempt-and-ack
