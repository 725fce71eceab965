# https://github.com/IBM/sarama/issues/1430
# An idempotent producer of sarama 1.23 uses up sequence numbers for messages that fail while
# the broker is down. The broker then rejects every later message as out of order.
# This scenario has not reproduced the bug so far: the producer recovers, and the run passes.
name: sarama-1430
about: An idempotent sarama producer cannot send again after its broker was down.
worlds: [process]
baseline: workload.client.env.GOFLAGS=-modfile=fixed.mod
target: {kind: kafka, nodes: 1, settings: {partitions: 1}}
workload:
  client:
    # The first start compiles the program. That needs Go.
    command: [go, run, -C, kafka-clients, .]
    env: {CGO_ENABLED: 0}
    settings: {idempotent: true}
    start_within: 100s
  producers: {count: 1, rate: 20/s, pending: 8}
  send: {timeout: 2s, tries: 4, backoff: 100ms}
  channels: [{name: all, consumers: 1, in_flight: 50}]
phases: {warm_up: {acks: 20, within: 1m}, chaos: 55s, quiet: {every: 30s, for: 25s}, recovery: 10s, drain: 30s}
faults:
  - {kind: kill, target: broker, for: 2s, after: {acks: 20}}
properties: [no-data-loss, producer-progress]
