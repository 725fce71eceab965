# yaml-language-server: $schema=schema.json
# A broker is lost permanently, and a new one replaces it under load. Looks for a
# new broker that counts towards a quorum before it has caught up, for the return of
# the old id, and for problems when the leader is killed meanwhile.
name: node-replaced
about: One broker is replaced while publishing continues, and later the leader is killed.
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
  chaos: 24s
  quiet: {every: 18s, for: 6s}
  recovery: 4s
  drain: 20s

faults:
  - {kind: replace, target: broker, for: 300ms..1s, after: {acks: 20..80}}
  - {kind: kill, target: leader, times: 2, for: 100ms..300ms, after: {acks: 150..300}}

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
