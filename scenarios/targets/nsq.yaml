# yaml-language-server: $schema=../schema.json
# The faults that NSQ must survive with its queues in memory or on disk. This is a
# general scenario. Each seed runs the ungrouped faults and one of the groups, so seeds
# 1 to 3 cover all groups.
name: nsq
about: Three nsqd are stopped gracefully and paused, with nsqlookupd and go-nsq consumers with default settings.
worlds: [process, docker]
unsupported: omit
target: {kind: nsq, nodes: 3, settings: {discovery: nsqlookupd, thresholds: [exact, default]}}

workload:
  topic: orders
  client: go-nsq
  producers: {count: 3, rate: 5/s..40/s, pending: 1..16}
  payload: 100..20000
  send: {timeout: 1s, tries: 4, backoff: 50ms}
  channels:
    # Consumers do not requeue, because go-nsq backs off after a requeue.
    - {name: shared, consumers: 3, in_flight: 3..30}
  msg_timeout: 5s

phases:
  warm_up: {acks: 50, within: 15s}
  chaos: 60s
  # A consumer polls nsqlookupd for restarted brokers once a minute, plus up to 18
  # seconds of jitter.
  quiet: {every: 86s, for: 84s}
  recovery: 80s
  drain: 2m

few: {groups: 1}

omits:
  - name: broker-kill
    reason: No nsqd is killed, because it keeps messages in memory by default and loses them by design.
    restores: {faults.crash.chance: 100%}
  - name: rapid-consumer-kills
    reason: In the group restart-loop, consumers are killed at least 1.5 s apart. No result with closer kills is on record.
    restores: {faults.again.after.delay: 500ms..3s}

# The seeds have episodes for the hazards, and each draws this many more.
episodes: 1

faults:
  - {kind: pause, target: broker, times: 1..3, for: 500ms..4s}
  - {kind: stop, target: consumer, times: 1..2, for: 100ms..2s}
  - {kind: kill, target: consumer, times: 1..2, for: 100ms..2s}
  - {kind: kill, target: producer, for: 100ms..1s}
  # Longer than a send and a lease take to time out.
  - {kind: cut-connection, target: producer, chance: 70%, for: 6s..10s}
  - {kind: cut-connection, target: consumer, peer: broker, chance: 70%, for: 6s..10s}

  # Restarts that come before the consumers have reconnected.
  - {group: restart-loop, name: first, kind: stop, target: broker, for: 100ms}
  - {kind: stop, target: same, for: 100ms, after: {fault: first, delay: 500ms..3s, repeat: 3..5}}
  - {name: again, kind: kill, target: consumer, for: 100ms, after: {fault: first, delay: 1500ms..3s, repeat: 2..4}}

  # A broker must save its messages on a slow disk, while another one is paused.
  # It may not use its disk before the stop, so the stop cannot wait for the slow disk.
  - {group: slow-disk, name: paused, kind: pause, target: broker-2, for: 4s..6s}
  - {name: slow, kind: disk-slow, target: broker-1, for: 6s..10s, factor: 5..20, overlap: on, after: {fault: paused}}
  - {kind: stop, target: broker-1, for: 100ms..1s, overlap: on, after: {fault: paused, delay: 1s..2s}}

  # A broker closes a connection after two missed heartbeats, which take 60 seconds.
  - {group: long-partition, name: silent, kind: silence, target: broker, for: 65s..75s}
  - {kind: cut-connection, target: producer, for: 64s, after: {fault: silent}}

  # See omits.
  - {name: crash, kind: kill, target: broker, chance: 0%, for: 100ms..2s}

properties:
  - no-data-corruption
  - no-phantom-messages
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
