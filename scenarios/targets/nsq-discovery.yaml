# yaml-language-server: $schema=../schema.json
# Consumers find the brokers through nsqlookupd. There are no kills, because a kill
# loses the messages in memory (see nsq-unsafe).
name: nsq-discovery
about: Three nsqd are stopped gracefully while consumers discover them through nsqlookupd.
worlds: [process]
target: {kind: nsq, nodes: 3}

workload:
  topic: orders
  discovery: lookupd
  producers: {count: 3, rate: 20/s, pending: 8}
  payload: 100..1099
  send: {timeout: 1s, tries: 4, backoff: 50ms}
  channels:
    - {name: shared, consumers: 2, in_flight: 10}
  msg_timeout: 5s

phases:
  warm_up: {acks: 50, within: 15s}
  chaos: 50s
  quiet: {every: 25s, for: 14s}
  recovery: 8s
  drain: 30s

faults:
  - {kind: stop, target: broker, times: 2, for: 2s..7s}
  - {kind: kill, target: consumer, for: 100ms..500ms}

properties:
  - no-data-corruption
  - no-phantom-messages
  - no-data-loss
  - producer-progress
  - consumer-progress
  - join
  - directory-truth
