# https://github.com/apache/kafka/pull/20882
#
# The coordinator's request to write an abort marker is repeated, and the first copy arrives during
# the producer's next transaction. The leader aborts that transaction's messages, and the commit
# still succeeds. Here the producer sends the late copy in the coordinator's place.
name: kafka-19446
about: Kafka accepts a late transaction marker during the next transaction.
baseline: target.version=4.4.0
worlds: [process]
target: {kind: kafka, version: 4.1.0, settings: {transactions: late-markers, partitions: 2}}

workload:
  producers: {count: 2, rate: 10/s, pending: 4}
  send: {timeout: 4s, tries: 4, backoff: 50ms}
  channels: [{name: single, consumers: 1, in_flight: 50}]

phases: {warm_up: {acks: 20, within: 2m}, chaos: 10s, recovery: 20s, drain: 20s}

faults: []

properties: [no-data-loss, transaction-isolation]
