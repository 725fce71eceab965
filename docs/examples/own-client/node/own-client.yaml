# Run it with: pestle run own-client.yaml
name: own-client
about: A Node.js client uses Pestle's broker, while the broker and the clients are killed and paused.
target: {kind: pestle}

workload:
  # The program runs in the directory of this file.
  client: {command: [node, client.js]}
  producers: {count: 2, rate: 50/s, pending: 4}
  send: {timeout: 400ms, tries: 4, backoff: 50ms}
  defer: {share: 20%, by: 1s..2s} # a backlog for the kills of the broker
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 1%, requeue_delay: 50ms}
  msg_timeout: 5s

phases:
  warm_up: {acks: 50, within: 30s}
  chaos: 15s
  quiet: {every: 10s, for: 5s}
  recovery: 3s
  drain: 30s

faults:
  # A kill finds a client that acknowledges a send before the broker has.
  - {kind: kill, target: broker, times: 2, for: 300ms..600ms}
  # A pause that outlasts send.timeout finds a client that calls a timeout a refusal.
  - {kind: pause, target: broker, times: 2, for: 600ms..900ms}
  - {kind: kill, target: producer, for: 100ms..300ms}
  - {kind: kill, target: consumer, for: 100ms..300ms}
  - {kind: pause, target: consumer, for: 300ms..600ms}
  - {kind: stop, target: consumer, for: 100ms..300ms}
