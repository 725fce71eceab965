# yaml-language-server: $schema=../schema.json
# Run it with pestle campaign targets/redis-files. See docs/guides/other-tools.md.
name: redis-files
about: A kill and a failed call at every file operation of a Redis server that syncs every write.
worlds: [process]
faults: files
# With a faster timer, the server notices the end of a rewrite sooner.
target: {kind: redis, settings: {appendfsync: always}, flags: [--hz=100]}
workload: {payload: 2000..3000, msg_timeout: 1m}

avoidable:
  - name: directory-sync
    reason: No sync of the directory fails in a rewrite, because Redis 8.8.0 then deletes a file that it needs to start (redis-directory-sync).
    sets: {files.skip: "file-error open|sync-dir appendonlydir compact-*"}
  - name: torn-transaction
    reason: No kill tears a write to the append-only file, because Redis 8.8.0 then drops later writes if that was a transaction (redis-torn-transaction).
    sets: {files.skip: "torn-write write *.incr.aof"}
