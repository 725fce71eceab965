# yaml-language-server: $schema=../../scenarios/schema.json
# Every kill and partition makes brokers and clients repeat their TLS handshakes.
# Partitions of real processes need root:
#
#   pestle campaign docs/examples/tls.yaml --seeds 3
name: tls
about: Three brokers with mutual TLS on every link are killed and partitioned.
target: {kind: pestle, nodes: 3, tls: "on"}

workload:
  topic: orders
  producers: {count: 2, rate: 20/s, pending: 8}
  payload: 100..40000 # a TLS record holds at most 16 KiB
  send: {timeout: 1s, tries: 5, backoff: 100ms}
  defer: {share: 20%, by: 1s..2s} # a backlog for the crashes
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}
    - {name: shared, consumers: 2, in_flight: 10, requeue: 2%, requeue_delay: 100ms}
  msg_timeout: 3s

phases:
  warm_up: {acks: 50, within: 15s}
  chaos: 24s
  quiet: {every: 18s, for: 6s}
  recovery: 4s
  drain: 20s

faults:
  - {kind: kill, target: leader, times: 2, for: 300ms..800ms}
  - {kind: partition, target: leader, shape: minority, times: 2, for: 1s..2s}

  # Cutting off a producer makes its sends time out, so every seed has retries.
  - {kind: silence, target: producer, for: 1200ms..1500ms}
