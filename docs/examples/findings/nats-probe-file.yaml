# yaml-language-server: $schema=../../../scenarios/schema.json
# At each start, the server creates a file in its store directory and removes it again.
# The baseline kills the server just before it creates that file.
name: nats-probe-file
about: A single NATS server never reports itself healthy again if a crash leaves its probe file behind.
baseline: faults.second.after.point=create jetstream/_test_*
worlds: [process]
target: {kind: nats, settings: {sync_interval: always}}
workload:
  producers: {count: 1, rate: 20/s}
  channels: [{name: all, in_flight: 10}]
phases: {warm_up: {acks: 20}, chaos: 1s, recovery: 5s, drain: 15s}
faults:
  - {group: crash, name: away, kind: kill, target: consumer, for: 4s}
  - {kind: kill, target: broker, for: 300ms, after: {fault: away, delay: 1s}}
  - {group: crash, name: second, kind: kill, target: broker, for: 300ms, after: {point: "remove jetstream/_test_*"}}
properties: [no-data-loss, comes-back]
