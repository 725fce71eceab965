# yaml-language-server: $schema=schema.json
# A part of hunt. The workload only starts the cluster. Producers then fill all
# disks at once, and freeing their messages must make the cluster writable again,
# in half of the seeds with one broker down.
name: hunt-full-disks
about: The disks of all brokers fill up under overload, and must be freed again.
worlds: [sim]
target:
  kind: pestle
  nodes: [3, 5]
  knobs: {cache: 64KiB..1MiB, log: 128KiB..256KiB}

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
  full-disks: 100%
  old-cluster: 20%
  slow-disks: 15%

faults: []

properties: [invariants]
