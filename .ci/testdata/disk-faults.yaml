# Each disk fault that Redis survives, for an installed release or an image in the docker world.
name: disk-faults
worlds: [docker]
compose: {allow: [power-loss]}
target: {kind: redis, settings: {appendfsync: always}}
workload:
  producers: {count: 2, rate: 20/s, pending: 8}
phases: {warm_up: {within: 60s}, chaos: 70s, quiet: {every: 55s, for: 12s}, recovery: 8s}
faults:
  - {kind: disk-full, target: broker, files: "{messages}", for: 1s}
  - {kind: disk-write-short, target: broker, files: "{messages}", count: 1, for: 2s}
  - {kind: disk-stuck, target: broker, for: 500ms}
  - {kind: power-loss, target: broker, model: untorn, for: 100ms}
  # The broker must die although one of its writes is blocked.
  - {name: slow, kind: disk-slow, target: broker, factor: 10000, for: 4s}
  - {kind: power-loss, target: same, model: total, for: 100ms, overlap: on, after: {fault: slow, delay: 500ms}}
