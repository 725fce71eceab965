# yaml-language-server: $schema=../../../scenarios/schema.json
# A node is killed while it declares a quorum queue. The baseline kills it 10 s later.
name: rabbitmq-killed-declaration
about: A RabbitMQ queue has no leader if a node is killed while it declares that queue.
baseline: faults.1.after.delay=10s
worlds: [process]
target: {kind: rabbitmq, version: 4.2.5, nodes: 3}

workload:
  producers: {count: 3, rate: 10/s, pending: 4}
  send: {timeout: 3s, tries: 4, backoff: 100ms}

phases:
  warm_up: {acks: 50, within: 2m}
  chaos: 15s
  quiet: {every: 1h}
  drain: 1m

faults:
  - {name: declare, kind: topics, action: create, count: 3}
  - {kind: kill, target: same, for: 100ms, after: {fault: declare, delay: 0ms..300ms}}

properties: [admin-calls]
