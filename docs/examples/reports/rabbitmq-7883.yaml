# https://github.com/rabbitmq/rabbitmq-server/issues/7883
# A mirror on the new release crashed on a message from a leader on the old one.
# The report upgrades 3.11.10 to 3.12.0-beta.6. Neither can be installed, and the
# change was reverted before 3.12.0, so this scenario takes the next upgrade and is
# expected to pass. Its consumers also acknowledge explicitly, whereas the crash
# needs a message that the queue delivers without storing it.
# Result of one run: passes from 3.12.13 to 3.13.7.
name: rabbitmq-7883
about: Mirrored classic queues in a rolling upgrade, while clients reconnect.
worlds: [process]
target: {kind: rabbitmq, version: 3.12.13, nodes: 3, settings: {queues: mirrored}}

workload:
  topic: orders
  producers: {count: 2, rate: 5/s, pending: 4}
  send: {timeout: 3s, tries: 4, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 10}

phases:
  warm_up: {acks: 20, within: 2m}
  chaos: 1s
  quiet: {every: 1m, for: 45s}
  recovery: 35s
  drain: 1m

faults:
  # One mirror runs the new release while the leader runs the old one.
  - {group: upgrade, kind: upgrade, target: follower, version: 3.13.7, count: 1, for: 100ms}
  - {group: upgrade, kind: kill, target: consumer, times: 3, for: 1s}
  - {group: upgrade, kind: upgrade, target: leader, version: 3.13.7, for: 100ms, then: finalize}

properties: [no-data-loss, no-phantom-messages, producer-progress, consumer-progress]
