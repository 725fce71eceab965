# yaml-language-server: $schema=schema.json
# Consumers ask the brokers which nodes are alive, and connect only to those. Each
# outage is long enough for the broker to leave the lists. With
# --set workload.discovery=lookupd, the brokers register with pestle lookupd instead.
name: discovery
about: Brokers are killed, frozen and stopped while consumers discover them.
worlds: [process]
target: {kind: pestle, nodes: 3}

workload:
  topic: orders
  discovery: built-in
  producers: {count: 2, rate: 20/s, pending: 8}
  payload: 100..1099
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  defer: {share: 20%, by: 1s..2s} # a backlog for the crashes
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 10}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 15s}
  chaos: 50s
  quiet: {every: 16s, for: 8s}
  recovery: 4s
  drain: 20s

faults:
  - {kind: kill, target: broker, for: 5s..6s}
  - {kind: pause, target: broker, for: 7s..7500ms}
  - {kind: stop, target: broker, for: 3s..5s}
  - {kind: kill, target: consumer, for: 100ms..500ms}

properties:
  - no-data-corruption
  - no-phantom-messages
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
  - drain
  - join
  - directory-truth
