# https://github.com/redis/redis/issues/12570
# The primary is stopped and a replica is promoted. The two other nodes are then
# stopped, and the old primary returns while they are down. With acks: primary,
# Redis does not promise to keep writes over a failover, so a loss is expected.
name: redis-12570
about: The old primary comes back while the promoted one is down, and leads again with what it had.
worlds: [process]
target: {kind: redis, nodes: 3, settings: {acks: primary}}
workload:
  consume: after-chaos
  producers: {count: 2, rate: 25/s, pending: 8}
  send: {timeout: 2s, tries: 4, backoff: 100ms}
  channels: [{name: single, consumers: 1, in_flight: 50}]
phases: {warm_up: {acks: 600, within: 1m}, chaos: 70s, quiet: {every: 1h, for: 30s}, recovery: 20s, drain: 40s}
faults:
  - {name: first, kind: stop, target: broker-1, for: 22s, after: {acks: 50}}
  - {kind: stop, target: majority, for: 25s, after: {fault: first, delay: 15s}}
properties: [no-data-loss]
