# yaml-language-server: $schema=../schema.json
# Run it with pestle campaign targets/kafka-files. See docs/guides/other-tools.md.
name: kafka-files
about: A kill and a failed call at every file operation of a Kafka broker that syncs every message.
worlds: [process]
faults: files
target:
  kind: kafka
  settings: {acks: synced, partitions: 1}
  # A segment rolls when its index is full, which is after about eight messages.
  flags: [--override=log.index.size.max.bytes=60]
workload: {payload: 2500..3000, send: {timeout: 5s}}
phases: {recovery: 1m, drain: 1m}
