# yaml-language-server: $schema=../../../scenarios/schema.json
# A sync fails, and the server exits and restarts with the unsynced data in the page
# cache. A power loss then leaves zeros in the middle of its append-only file. The
# baseline kills the server instead, which keeps the page cache.
name: redis-failed-sync
about: Redis cannot start after a failed sync and a later power loss.
baseline: faults.1.kind=kill
worlds: [process]
target: {kind: redis, version: 7.0.15, settings: {appendfsync: always}}

# The failed write must cover a whole page, or the next write would sync it again.
# So no consumer runs, whose writes are small.
workload: {payload: 16000, consume: after-chaos}

phases: {chaos: 2s, drain: 30s}

faults:
  - {group: disk, name: failed, kind: fsync-error, target: broker, for: 1s, count: 1}
  - {kind: power-loss, target: same, for: 500ms, after: {fault: failed, delay: 6s}}

properties: [comes-back]
