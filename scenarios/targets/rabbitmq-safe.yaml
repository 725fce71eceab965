# yaml-language-server: $schema=../schema.json
name: rabbitmq-safe
about: RabbitMQ with quorum queues and persistent messages.
worlds: [process, docker]
target:
  kind: rabbitmq
  settings: {queues: quorum, messages: persistent, bindings: flushed}

workload:
  topic: orders
  delivery: at-least-once
  producers: {count: 3, rate: 20/s, pending: 8}
  payload: 100..1099
  send: {timeout: 2s, tries: 4, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 10}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 5%}

phases:
  warm_up: {acks: 50, within: 1m}
  chaos: 75s
  # A node takes 5 to 12 seconds to start, and longer on a busy machine.
  quiet: {every: 36s, for: 35s}
  recovery: 30s
  drain: 2m

omits:
  - name: unflushed-binding
    reason: Another change of the metadata follows each binding, because RabbitMQ 3.10.8 occasionally loses its latest binding in a power loss (rabbitmq-binding).
    restores: {target.settings.bindings: confirmed}

faults:
  # Kill a consumer so that its channel builds a backlog, and then kill the node.
  - {name: absence, kind: kill, target: consumer-single, for: 700ms..900ms}
  - {kind: kill, target: broker, for: 200ms..400ms, after: {fault: absence, delay: 400ms..600ms}}
  - {kind: pause, target: broker, for: 2200ms..2500ms}
  - {kind: kill, target: producer, times: 2, for: 100ms..500ms}
  # The node syncs before it acknowledges, so a backlog must survive a power loss too.
  - {name: another, kind: kill, target: consumer-single, for: 1s..1200ms}
  - {kind: power-loss, target: broker, for: 200ms..400ms, after: {fault: another, delay: 400ms..600ms}, otherwise: kill}

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
