# yaml-language-server: $schema=schema.json
# Producers publish over HTTP, as scripts and services without a client library do.
# They send single messages, deferred messages and batches.
name: over-http
about: One broker is killed repeatedly while producers publish over HTTP.
worlds: [process, docker]
target: {kind: pestle, durability: fsync}

workload:
  topic: orders
  client: http
  producers: {count: 3, rate: 30/s, pending: 8}
  payload: 10..300
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  defer: {share: 20%, by: 500ms..3s}
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 5%, requeue_delay: 500ms}
  msg_timeout: 3s

features: {batches: 100%, near-limits: 100%}

phases:
  warm_up: {acks: 100, within: 15s}
  chaos: 24s
  quiet: {every: 10s, for: 5s}
  recovery: 3s
  drain: 25s

faults:
  - {kind: kill, target: broker, times: 2, for: 200ms..600ms}
  - {name: freeze, kind: pause, target: broker, for: 1100ms..1500ms}
  - {kind: kill, target: consumer-shared, for: 100ms..500ms}

properties:
  - no-data-corruption
  - no-phantom-messages
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
  - drain
  - not-early
