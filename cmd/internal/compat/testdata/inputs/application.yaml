# The example of pestle init --app python, in short.
name: compat-application
target: {kind: pestle}
application:
  command: [python3, app.py, "{data}/orders.db", "{addresses}", "{topic}", "{channel}"]
  env: {BUG: none}
  instances: 2
  channel: billing
  input: '{"id": "{id}", "customer": "{key}"}'
  effects:
    command: [python3, app.py, "{data}/orders.db"]
  guarantee: exactly-once
workload:
  topic: orders
  producers: {count: 1, rate: 10/s, pending: 4}
  channels: [{name: control, in_flight: 10}]
  msg_timeout: 3s
phases:
  warm_up: {acks: 5, within: 1m}
  chaos: 8s
  quiet: {every: 5s, for: 3s}
  recovery: 2s
  drain: 1m
faults:
  - {kind: kill, target: application, times: 2, for: 100ms, aim: 0ms..45ms}
  # Longer than a send waits, so the producer retries and the broker stores an order twice.
  - {kind: pause, target: broker, for: 1400ms}
properties: [no-lost-effects, no-repeated-effects, no-phantom-effects]
