# yaml-language-server: $schema=../../../scenarios/schema.json
# A stream grows from one replica to three while producers publish, and then all
# servers are killed. Each truncates the stream to its first Raft snapshot, which
# removes messages that are in no Raft log. Each then waits for a leader that has
# them. A graceful stop writes a newer snapshot, and is the baseline.
name: nats-scale-up-kill
about: A NATS stream loses acknowledged messages and never recovers if all servers are killed soon after it grew.
baseline: faults.1.kind=stop
worlds: [process]
target: {kind: nats, version: 2.15.4, nodes: 3}

workload:
  topic: orders
  producers: {count: 2, rate: 100/s, pending: 8}
  send: {timeout: 2s, tries: 4, backoff: 50ms}
  channels:
    - {name: shared, consumers: 2, in_flight: 20}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 30s}
  chaos: 2s
  drain: 30s

faults:
  - {group: rescale, kind: set-replicas, count: 1, for: 0s, then: rollback}
  - {group: rescale, kind: kill, target: brokers, for: 300ms}

properties: [comes-back]
