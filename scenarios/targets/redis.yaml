# yaml-language-server: $schema=../schema.json
# The faults that a server must survive if it syncs its writes before it responds.
# This is a general scenario. Each seed runs the ungrouped faults and one of the
# groups, so seeds 1 to 3 cover all groups.
name: redis
about: One Redis server under kills, stops, pauses, power losses, and clock, disk and network faults.
worlds: [process, docker]
unsupported: omit
target: {kind: redis, settings: {appendfsync: [always, waitaof], thresholds: low}}

workload:
  topic: orders
  # With waitaof, an ack takes up to a second.
  producers: {count: 2, rate: 5/s..60/s, pending: 4..16}
  payload: 100..1099
  send: {timeout: 2s, tries: 4, backoff: 50ms}
  channels:
    - {name: single, consumers: 1, in_flight: 1..20}
    - {name: shared, consumers: 3, in_flight: 2..20, forget: 1%..2%}
  msg_timeout: 2s..5s

phases:
  warm_up: {acks: 20, within: 10s}
  chaos: 70s
  quiet: {every: 60s, for: 8s}
  recovery: 5s
  drain: 1m
  # It takes effect with --set target.nodes=3.
  read_replicas: on

features: {work: 50%, touches: 30%, huge-messages: 40%}
few: {groups: 1}

omits:
  - name: failed-sync
    reason: No sync fails, because a power loss after a failed sync leaves a file that Redis 7.0.15 cannot read (redis-failed-sync).
    restores: {faults.failed-sync.chance: 100%}
    episodes: [failing-syncs]
  - name: torn-write
    reason: No power loss has the model posix, which tears most unsynced writes, because Redis then refuses to start until an operator repairs its file.
    restores: {faults.strict.model: posix, faults.strict.chance: 100%}
    episodes: [posix]
  - name: forward-clock-jump
    reason: The clock jumps only backward. Leases use the wall clock, so one that begins while the clock is hours ahead lasts for hours.
    restores: {faults.ahead.chance: 100%, workload.channels.shared.forget: 3%}

avoidable:
  - name: zero-filled-tail
    reason: Every power loss drops unsynced writes whole, because ext4 can keep a file's new size without its data, and Redis does not start if its file ends in zeros (redis-torn-write).
    sets: {faults.plain.model: untorn, faults.during-slow.model: untorn}

# The seeds have episodes for the hazards, and each draws this many more.
episodes: 10

faults:
  - {name: plain, kind: power-loss, target: broker, times: 3..6, for: 100ms..1s}
  - {name: strict, kind: power-loss, target: broker, model: untorn, chance: 70%, times: 1..2, for: 100ms..1s}
  - {kind: pause, target: broker, chance: 50%, times: 1..2, for: 500ms..4s}
  - {kind: disk-stuck, target: broker, chance: 50%, for: 100ms..400ms}
  - {kind: clock-jump, target: broker, times: 1..2, for: 1s..6s, offset: -24h..-1s}
  - {kind: clock-drift, target: broker, chance: 50%, for: 1s..6s, drift: -100000ppm..100000ppm}
  - {kind: silence, target: broker, chance: 50%, for: 500ms..3s}
  - {kind: loss, target: broker, chance: 50%, for: 1s..3s, rate: 5%..40%}
  - {kind: latency, target: broker, chance: 50%, for: 1s..3s, delay: 20ms..400ms, jitter: 0ms..200ms}
  - {kind: reset, target: broker, times: 3..4}
  - {kind: cut-connection, target: producer, count: 1..4, chance: 70%, for: 8s..12s}
  - {kind: cut-connection, target: consumer, chance: 70%, for: 5s..8s}
  - {kind: kill, target: consumer, times: 2..4, for: 100ms..2s}
  - {kind: stop, target: consumer, times: 1..3, for: 100ms..2s}
  - {kind: kill, target: producer, times: 1..2, for: 100ms..1s}

  # Kills that come before the server has loaded its data, or just after.
  - {group: crash-loop, name: crash, kind: kill, target: broker, for: 10ms..100ms}
  - {kind: kill, target: same, for: 10ms..100ms, after: {fault: crash, delay: 100ms..400ms, repeat: 4..8}}

  # Restarts on a full disk, and on a slow one.
  - {group: bad-disk, name: full, kind: disk-full, target: broker, for: 4s..6s}
  - {kind: kill, target: same, for: 100ms..500ms, after: {fault: full, delay: 0ms..1s}}
  - {group: bad-disk, name: slow, kind: disk-slow, target: broker, for: 4s..6s, factor: 5..20}
  - {name: during-slow, kind: power-loss, target: same, for: 100ms..500ms, after: {fault: slow, delay: 500ms..2s}}

  # Longer than a lease and than the clients' timeouts. The server restarts meanwhile.
  - {group: long-partition, name: cut-off, kind: silence, target: broker, for: 20s..25s}
  - {kind: kill, target: same, chance: 50%, for: 100ms..1s, after: {fault: cut-off, delay: 5s..15s}}

  # Kills and errors at the file operations of a rewrite and of a recovery. A restart follows
  # each error, because the server may refuse work after it.
  - {name: in-rewrite, kind: kill, target: broker, chance: 25%, for: 100ms, after: {point: "rename appendonly.aof*", count: 1..6}}
  - {name: torn-manifest, kind: disk-write-short, target: broker, chance: 25%, for: 3s, after: {point: "write *.manifest"}}
  - {name: after-torn-manifest, kind: kill, target: same, for: 100ms, after: {fault: torn-manifest, delay: 2s}}
  - {name: in-recovery, kind: file-error, target: broker, chance: 25%, for: 3s, after: {point: "read *.aof"}}
  - {name: after-in-recovery, kind: kill, target: same, for: 100ms, after: {fault: in-recovery, delay: 2s}}

  # See omits.
  - {name: ahead, kind: clock-jump, target: broker, chance: 0%, for: 8s, offset: 1h, when: last}
  - {name: failed-sync, kind: fsync-error, target: broker, chance: 0%, for: 1s, count: 1}
  - {kind: power-loss, target: same, for: 100ms..1s, after: {fault: failed-sync, delay: 6s}}

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
