# yaml-language-server: $schema=../../../scenarios/schema.json
# A sync fails, and the server is restarted with the unsynced data in the page cache. It
# takes that data for stored, and appends to it. A power loss then leaves a hole, at which
# the server cuts its block. The baseline fails a write instead of a sync.
name: nats-failed-sync
about: A single NATS server loses acknowledged messages after a failed sync and a later power loss.
baseline: episodes.0.impairment=failing-writes
worlds: [process]
target: {kind: nats, version: 2.15.4, nodes: 1, settings: {sync_interval: always}}

# The failed write must cover a whole page, or the next write would sync it again.
workload: {payload: 9000}

episodes:
  - {queue: publishing, impairment: failing-syncs, blow: kill}
  - {queue: waiting, blow: power-loss}
