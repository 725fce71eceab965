# yaml-language-server: $schema=../schema.json
# Run it with pestle campaign targets/rabbitmq-stream-files. See docs/guides/other-tools.md.
name: rabbitmq-stream-files
about: A kill and a failed call at every file operation of a RabbitMQ node with a stream.
worlds: [process]
faults: files
target: {kind: rabbitmq-stream, settings: {declarations: flushed}}
workload: {payload: 2500..3000, send: {timeout: 5s}}
files: {skip: fsync-error}

omits:
  - name: power-loss
    reason: No power loss follows a failed sync, because a stream confirms a message before it is synced.
    restores: {files.skip: none}
  - name: unflushed-declaration
    reason: The node must flush each declaration, because a kill otherwise makes RabbitMQ 4.2.5 lose its first stream.
    restores: {target.settings.declarations: confirmed}

phases: {recovery: 1m, drain: 1m}
