# yaml-language-server: $schema=../../../scenarios/schema.json
# The only node is killed just after its first stream has confirmed some messages. It has
# not yet recorded on disk that it runs the stream coordinator. The baseline kills it later.
name: rabbitmq-first-stream
about: A RabbitMQ node loses its first stream if it is killed soon after the declaration.
baseline: phases.warm_up.acks=600
worlds: [process]
target: {kind: rabbitmq-stream, version: 4.2.5}

workload:
  producers: {count: 1, rate: 40/s, pending: 4}
  send: {timeout: 2s, tries: 4, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 50}

phases:
  warm_up: {acks: 5, within: 1m}
  chaos: 2s
  recovery: 20s
  drain: 30s

faults:
  - {kind: kill, target: broker, for: 100ms, after: {acks: 1}}

properties: [drain]
