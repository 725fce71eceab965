# yaml-language-server: $schema=../../../scenarios/schema.json
name: beanstalkd-file-safe
about: beanstalkd with a binlog that is synced before each response.
worlds: [process]
target:
  file: system.yaml
  settings: {binlog: always}

workload:
  topic: orders
  delivery: at-least-once
  # Each message needs four sequential syncs: a put and a delete in each tube.
  producers: {count: 2, rate: 3/s, pending: 4}
  payload: 100..1099
  send: {timeout: 1s, tries: 4, backoff: 50ms}
  channels:
    - {name: single, consumers: 1, in_flight: 10}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 5%, forget: 2%}
  msg_timeout: 3s

phases:
  warm_up: {acks: 20, within: 10s}
  quiet: {every: 15s, for: 8s}
  # A message that is in transit when its consumer is killed is redelivered only
  # after its lease expires.
  recovery: 5s
  drain: 1m

omits:
  - name: torn-job
    reason: No kill or power loss meets a slow disk or a burst of messages, because a kill between a job's header and its body leaves a job of zeros in beanstalkd 1.12.
    episodes: [slow-disk, publishing]
  - name: unreadable-binlog
    reason: No restart meets failing reads, because beanstalkd 1.12 then starts without the jobs that it could not read.
    episodes: [failing-reads]

faults: hazards

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
