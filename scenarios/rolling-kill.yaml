# yaml-language-server: $schema=schema.json
# The brokers are killed one after the other, as in a failed deployment, and then
# stopped gracefully one after the other. Looks for an entry that is lost because
# its last holder goes down before the next broker has it.
name: rolling-kill
about: Each broker is killed in turn, then each is stopped in turn.
worlds: [sim, process, docker]
target: {kind: pestle, nodes: 3}

workload:
  topic: orders
  producers: {count: 2, rate: 25/s, pending: 8}
  payload: 100..1099
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 2%, requeue_delay: 100ms}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 15s}
  chaos: 20s
  quiet: {every: 15s, for: 5s}
  recovery: 4s
  drain: 20s

faults:
  - {kind: kill, target: broker-1, for: 200ms..600ms, after: {acks: 20..40}}
  - {kind: kill, target: broker-2, for: 200ms..600ms, after: {acks: 60..90}}
  - {kind: kill, target: broker-3, for: 200ms..600ms, after: {acks: 110..140}}
  - {kind: stop, target: broker-1, for: 100ms..300ms, after: {acks: 160..180}}
  - {kind: stop, target: broker-2, for: 100ms..300ms, after: {acks: 200..220}}
  - {kind: stop, target: broker-3, for: 100ms..300ms, after: {acks: 240..260}}

  # Pause all brokers once, so that sends time out and every seed has retries.
  - {kind: pause, target: brokers, for: 1100ms..1400ms}

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
  - drain
