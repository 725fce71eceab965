# yaml-language-server: $schema=../../../scenarios/schema.json
# All servers lose power. Each finds its replica of the stream empty, logs "ack floor
# ... is ahead of stream's last sequence 0", and restores the messages from its Raft
# log. The messages that had been acknowledged then stay in the work queue. A run
# that shows this waits 160 s for NATS's periodic check to remove them.
name: nats-work-queue-leftovers
about: Acknowledged messages stay in a NATS work queue after a power loss.
control: faults.0.kind=kill
worlds: [process]
target: {kind: nats, version: 2.15.4, nodes: 3, settings: {retention: workqueue}}

workload:
  topic: orders
  producers: {count: 2, rate: 10/s, pending: 8}
  send: {timeout: 2s, tries: 4, backoff: 50ms}
  channels:
    - {name: shared, consumers: 2, in_flight: 20, requeue: 10%, requeue_delay: 3s}
  msg_timeout: 3s

phases:
  warm_up: {acks: 100, within: 30s}
  chaos: 2s
  drain: 1m

faults:
  - {group: outage, kind: power-loss, target: brokers, for: 500ms}
  - {group: outage, kind: kill, target: brokers, for: 500ms}

properties: [no-data-loss, drain]
