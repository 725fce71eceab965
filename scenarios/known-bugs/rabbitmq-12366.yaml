# yaml-language-server: $schema=../schema.json
# https://github.com/rabbitmq/rabbitmq-server/issues/12366
# A node that is down misses the deletion of a quorum queue. When it returns, its old
# replica joins the new queue of the same name. The baseline keeps the queue.
name: rabbitmq-12366
about: RabbitMQ lets the replica of a deleted queue take over a new queue of the same name.
baseline: faults.2.action=rebalance
worlds: [process]
target: {kind: rabbitmq, version: 4.2.5, nodes: 3}

workload:
  topic: orders
  producers: {count: 1, rate: 20/s, pending: 4}
  send: {timeout: 3s, tries: 4, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 20}

phases:
  warm_up: {acks: 250, within: 2m}
  chaos: 1s
  recovery: 25s
  drain: 30s

faults:
  # An election gives the old queue a higher Raft term than the new one will have.
  - {group: redeclare, kind: reassign, target: leader}
  - {group: redeclare, name: absent, kind: stop, target: broker-3, for: 15s}
  - {kind: admin, action: recreate-queue, target: broker-1, after: {fault: absent, delay: 2s}}
  # When the node returns, the new queue has a backlog and a shorter log than the old one.
  - {kind: kill, target: consumer, for: 55s, after: {fault: absent, delay: 1s}}
  - {kind: kill, target: producer, for: 42s, after: {fault: absent, delay: 14s}}

properties: [no-data-loss]
