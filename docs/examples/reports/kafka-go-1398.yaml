# https://github.com/segmentio/kafka-go/issues/1398
# The Reader of kafka-go 0.4.47 keeps its queue of fetched messages over a rebalance, and so
# delivers offsets again that it has already committed. The baseline uses franz-go.
name: kafka-go-1398
about: A kafka-go Reader goes back before its committed offset after a rebalance.
worlds: [process]
baseline: workload.client.settings.library=franz-go
target: {kind: kafka, nodes: 1, settings: {partitions: 2}}
workload:
  client:
    # The first start compiles the program. That needs Go.
    command: [go, run, -C, kafka-clients, .]
    env: {CGO_ENABLED: 0}
    settings: {library: kafka-go}
    start_within: 100s
  producers: {count: 1, rate: 200/s, pending: 8}
  send: {timeout: 2s, tries: 4, backoff: 100ms}
  channels: [{name: all, consumers: 2, in_flight: 50}]
phases: {warm_up: {acks: 100, within: 1m}, chaos: 45s, quiet: {every: 30s, for: 15s}, recovery: 10s, drain: 1m}
faults:
  - {kind: stop, target: consumer, times: 6, for: 500ms..1s}
properties: [no-data-loss, poll-monotonic]
