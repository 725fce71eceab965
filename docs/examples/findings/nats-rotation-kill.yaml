# yaml-language-server: $schema=../../../scenarios/schema.json
# The consumer is created only at the end, because it would not survive the rotation.
# The baseline kills the server earlier in the same start, before it converts any stream.
name: nats-rotation-kill
about: NATS loses a stream if it is killed while it converts that stream to a new key.
baseline: files.only=kill create jetstream/_test_* rotate-1 1
worlds: [process]
target: {kind: nats, settings: {sync_interval: always, encryption: chacha}}
workload: {consume: after-chaos}
faults: files
files: {only: kill create jetstream/$G/streams/orders/_test_* rotate-1 1}
