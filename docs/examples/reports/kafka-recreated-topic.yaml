# https://github.com/strimzi/strimzi-kafka-operator/issues/9269
#
# A topic is deleted and created again, and the same consumer group reads it. If the group's
# old offsets survive, the reader skips the first messages of the new topic, which violates
# admin-calls. The reader here has no running member that could commit the old offsets again.
name: kafka-recreated-topic
about: A consumer group reads a topic that is re-created under the same name.
worlds: [process]
target: {kind: kafka, nodes: 3, settings: {side_reader: group}}

workload:
  producers: {count: 1, rate: 20/s, pending: 4}
  send: {timeout: 2s, tries: 8, backoff: 100ms}
  channels: [{name: single, consumers: 1, in_flight: 20}]

phases: {warm_up: {acks: 20, within: 2m}, chaos: 2s, recovery: 15s, drain: 1m}

faults:
  - {group: recreate, kind: topics, action: recreate, times: 2}
  - {group: recreate, name: away, kind: kill, target: broker, for: 10s}
  - {kind: topics, action: recreate, after: {fault: away, delay: 100ms..4s}}

properties: [admin-calls, no-data-loss]
