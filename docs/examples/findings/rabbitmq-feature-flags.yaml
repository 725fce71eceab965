# yaml-language-server: $schema=../../../scenarios/schema.json
# The baseline kills the node at the same call, which keeps the page cache.
name: rabbitmq-feature-flags
about: RabbitMQ cannot start after a power loss, because it has not synced its file of feature flags.
baseline: files.only=kill sync broker-*@*.*.*.*/quorum/broker-*@*.*.*.*/*.wal publish-1 3
worlds: [process]
target:
  kind: rabbitmq
  version: 3.10.8
  settings: {queues: quorum, messages: persistent, bindings: flushed, declarations: flushed}
workload: {payload: 2000..6000, send: {timeout: 5s}}
phases: {recovery: 1m, drain: 1m}
faults: files
files: {only: "power-loss sync broker-*@*.*.*.*/quorum/broker-*@*.*.*.*/*.wal publish-1 3"}
