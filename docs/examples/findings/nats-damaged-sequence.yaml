# yaml-language-server: $schema=../../../scenarios/schema.json
# One bit is set in the sequence number of the second stored message, and the server
# restarts. The baseline writes the byte's own value, 0. The server that hangs allocates
# gigabytes of memory until the run ends.
name: nats-damaged-sequence
about: A NATS server hangs at its start if one bit of a stored sequence number is wrong.
baseline: faults.0.run.4=0
worlds: [process]
target: {kind: nats, version: 2.15.4}

workload:
  topic: orders
  producers: {count: 1, rate: 20/s}
  channels:
    - {name: single, consumers: 1}

phases:
  warm_up: {acks: 20, within: 30s}
  chaos: 2s
  recovery: 15s
  drain: 20s

faults:
  # A record begins with its length in 4 bytes and its sequence in 8, both little-endian.
  - group: damage
    kind: command
    target: broker-1
    run:
      - sh
      - -c
      - 'cd {data_dir}/jetstream/*/streams/{topic}/msgs && printf "\\$1" | dd of=1.blk bs=1 conv=notrunc seek=$(($(od -An -tu2 -N2 1.blk) + 8))'
      - sh
      - "10" # octal
  - {group: damage, kind: stop, target: broker-1, for: 100ms}

properties: [comes-back]
