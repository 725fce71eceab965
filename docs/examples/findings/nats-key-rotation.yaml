# yaml-language-server: $schema=../../../scenarios/schema.json
# The run has no fault at a file operation. The baseline leaves out the rotation of the key.
name: nats-key-rotation
about: NATS does not restore a durable consumer after its key was rotated.
baseline: files.skip=* * * rotate-1
worlds: [process]
target: {kind: nats, settings: {sync_interval: always, encryption: chacha}}
faults: files
