# yaml-language-server: $schema=../schema.json
name: redis-everysec
about: Redis with the default appendfsync everysec loses the last second of writes in a power loss.
baseline: target.settings.appendfsync=always
general: targets/redis
worlds: [process]
target: {kind: redis, settings: {appendonly: "yes", appendfsync: everysec}}

workload:
  topic: orders
  consume: after-chaos
  producers: {count: 3, rate: 100/s, pending: 8}
  send: {timeout: 1s, tries: 4, backoff: 50ms}
  channels:
    - {name: single, consumers: 1, in_flight: 50}

phases:
  warm_up: {acks: 100, within: 20s}
  chaos: 10s
  recovery: 10s
  drain: 20s

faults:
  - {kind: power-loss, target: broker, times: 3, for: 200ms..1s}

properties: [no-data-loss]
