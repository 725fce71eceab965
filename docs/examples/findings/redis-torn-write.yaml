# yaml-language-server: $schema=../../../scenarios/schema.json
# A power loss leaves part of an unsynced write at the end of the append-only file. Large
# messages make that likely. The baseline drops unsynced writes whole.
name: redis-torn-write
about: Redis does not start after a power loss has torn a write.
baseline: faults.0.model=untorn
worlds: [process]
target: {kind: redis, version: 8.8.0, settings: {appendfsync: always}}

workload:
  producers: {count: 2, rate: 100/s, pending: 16}
  payload: 8000..16000

phases: {chaos: 30s, quiet: {every: 1h}, drain: 30s}

faults:
  - {kind: power-loss, target: broker, model: posix, times: 15, for: 100ms}

properties: [comes-back]
