# yaml-language-server: $schema=../../../scenarios/schema.json
# The baseline has the same fault, and a stream that keeps its messages without a consumer.
name: nats-unreadable-consumer
about: NATS acknowledges and drops the messages of an interest stream whose consumer it could not read at its start.
baseline: target.settings.retention=limits
worlds: [process]
target: {kind: nats, settings: {sync_interval: always, retention: interest}}
faults: files
files: {only: "file-error open jetstream/$G/streams/orders/obs/ordered/o.dat restart-1 1"}
