# yaml-language-server: $schema=../schema.json
# Run it with pestle campaign targets/nats-files. See docs/guides/other-tools.md.
name: nats-files
about: A kill and a failed call at every file operation of a NATS server that syncs every write, with and without encryption and compression.
worlds: [process]
faults: files
target:
  kind: nats
  settings:
    sync_interval: best
    thresholds: low
    retention: [limits, interest, workqueue]
    encryption: [none, chacha]
    compression: [none, s2]
# About eight messages fill a block.
workload: {payload: 3500..4000, msg_timeout: 1m}

avoidable:
  - name: unreadable-key
    reason: The key file of a block can always be read, because NATS 2.15.4 otherwise replaces it and loses the block (nats-unreadable-key).
    sets: {files.skip: "file-error open|read */msgs/*.key"}
  - name: unreadable-consumer
    reason: The files of a consumer can be read at each start, because NATS 2.15.4 otherwise drops the new messages of a stream with interest retention (nats-unreadable-consumer).
    sets: {files.skip: "file-error open|read */obs|*/obs/* restart-1|recover-1"}
  - name: key-rotation
    reason: The key is not rotated, because NATS 2.15.4 then loses its durable consumers (nats-key-rotation, nats-rotation-kill).
    sets: {files.skip: "* * * rotate-1"}
