# yaml-language-server: $schema=schema.json
# A part of hunt. The workload only starts the cluster. The overload follows it,
# with no fault, so that the rules of flow control can be checked.
name: hunt-overload
about: Three brokers are offered more than their links or disks can carry.
worlds: [sim]
target:
  kind: pestle
  nodes: 3
  # The log holds about a second of the load, so a longer absence needs a snapshot.
  knobs: {file_size: 512KiB..1MiB, cache: 64KiB..1MiB, log: 128KiB..256KiB}

network: {latency: 0ms..2ms, spread: 100us..1ms}

workload:
  topic: orders
  producers: {count: 1, rate: 10/s, pending: 8}
  send: {tries: 4}
  channels:
    - {name: ordered, consumers: 1, in_flight: 1}

phases:
  warm_up: {acks: 2, within: 15s}
  chaos: 1s
  drain: 25s

features:
  overload: 100%
  old-cluster: 20%
  slow-disks: 15%

faults: []

properties: [invariants]
