# yaml-language-server: $schema=../schema.json
# Shows the behaviour that production users see. go-nsq waits a minute before it
# reconnects to a broker, so a closed connection stops its consumer for that long.
name: go-nsq
about: Leaders are killed, and the clients use go-nsq with its default settings.
worlds: [process, docker]
target: {kind: pestle, nodes: 3}

workload:
  topic: orders
  client: go-nsq
  producers: {count: 3, rate: 20/s, pending: 8}
  payload: 100..1099
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  channels:
    - {name: shared, consumers: 2, in_flight: 10}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 15s}
  chaos: 30s
  quiet: {every: 16s, for: 12s}
  recovery: 4s
  drain: 2m

faults:
  - {kind: kill, target: leader, times: 3, for: 300ms..800ms}

properties:
  - no-data-corruption
  - no-phantom-messages
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
  - drain
