# yaml-language-server: $schema=../../../scenarios/schema.json
# Messages are requeued with a delay while the server's clock is hours ahead. The server is
# then killed, and the clock is corrected. The baseline sets the clock back instead.
name: nats-clock-jump
about: NATS does not redeliver a message that was requeued while its clock was ahead.
baseline: faults.0.offset=-19h
worlds: [process]
target: {kind: nats, version: 2.15.4}

workload:
  producers: {count: 2, rate: 10/s, pending: 4}
  channels:
    - {name: shared, consumers: 2, in_flight: 20, requeue: 20%, requeue_delay: 4s}

phases: {chaos: 10s, quiet: {every: 1h}, drain: 40s}

faults:
  - {name: ahead, kind: clock-jump, target: broker, for: 3s, offset: 19h}
  - {kind: kill, target: same, for: 1s, after: {fault: ahead, delay: 2500ms}}

properties: [drain]
