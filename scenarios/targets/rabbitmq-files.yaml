# yaml-language-server: $schema=../schema.json
# Run it with pestle campaign targets/rabbitmq-files. See docs/guides/other-tools.md.
name: rabbitmq-files
about: A kill and a failed call at every file operation of a RabbitMQ node with quorum queues and with classic queues.
worlds: [process]
faults: files
target:
  kind: rabbitmq
  settings: {queues: [quorum, classic], messages: persistent, bindings: flushed, declarations: flushed}
# A classic queue keeps the messages above 4 KiB in a store that all queues share.
workload: {payload: 2000..6000, send: {timeout: 5s}}
phases: {recovery: 1m, drain: 1m}

omits:
  - name: unflushed-declaration
    reason: The node must flush each declaration, because a kill otherwise leaves a new quorum queue of RabbitMQ 4.2.5 unusable.
    restores: {target.settings.declarations: confirmed}

avoidable:
  - name: full-disk
    reason: The disk is never full, because RabbitMQ 4.2.5 can then delete the messages of its classic queues (rabbitmq-16422).
    sets: {files.skip: disk-full}
  - name: unsynced-feature-flags
    reason: No trial cuts the power, because RabbitMQ 3.10.8 never syncs its file of feature flags, and cannot start if that is empty (rabbitmq-empty-feature-flags).
    sets: {files.skip: power-loss}
