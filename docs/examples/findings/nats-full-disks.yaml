# yaml-language-server: $schema=../../../scenarios/schema.json
# The disks of two servers are full for 2 s each, ten seconds apart. A server disables
# JetStream when it runs out of space, so the stream loses its majority. The baseline
# fills only one disk.
name: nats-full-disks
about: Publishing to a NATS stream stops after the disks of two of its three servers were briefly full.
baseline: faults.1.chance=0%
worlds: [process]
target: {kind: nats, version: 2.15.4, nodes: 3}

workload:
  producers: {count: 2, rate: 10/s, pending: 8}
  send: {timeout: 2s, tries: 4, backoff: 50ms}

phases:
  warm_up: {acks: 50, within: 30s}
  chaos: 2s
  quiet: {every: 1h, for: 26s}
  recovery: 20s
  drain: 30s

faults:
  - {group: disks, name: first, kind: disk-full, target: broker-1, for: 2s}
  - {kind: disk-full, target: broker-2, for: 2s, after: {fault: first, delay: 10s}}

properties: [producer-progress]
