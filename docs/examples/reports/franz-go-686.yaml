# https://github.com/twmb/franz-go/issues/686
# One consumer has the range balancer, and the other already prefers the cooperative one. When
# the first leaves, franz-go 1.16 does not resume the partitions that the second had before.
# The first stays away, because a group cannot go back from cooperative to eager.
name: franz-go-686
about: A franz-go consumer stops reading partitions when its group changes from eager to cooperative.
worlds: [process]
baseline: workload.client.env.GOFLAGS=-modfile=fixed.mod
target: {kind: kafka, nodes: 1, settings: {partitions: 4}}
workload:
  client:
    # The first start compiles the program. That needs Go.
    command: [go, run, -C, kafka-clients, .]
    env: {CGO_ENABLED: 0}
    settings: {cooperative: "-2", rejoin: false}
    start_within: 100s
  producers: {count: 1, rate: 20/s, pending: 8}
  send: {timeout: 2s, tries: 4, backoff: 100ms}
  channels: [{name: all, consumers: 2, in_flight: 50}]
phases: {warm_up: {acks: 200, within: 1m}, chaos: 55s, quiet: {every: 30s, for: 25s}, recovery: 10s, drain: 30s}
faults:
  - {kind: stop, target: consumer-all-1, for: 8s, after: {acks: 20}}
properties: [no-data-loss, consumer-progress]
