# yaml-language-server: $schema=../../../scenarios/schema.json
# The first read of a consumer writes a transaction. The baseline kills the server before that write.
name: redis-torn-transaction
about: After a kill in the middle of a transaction, Redis drops all later writes at its second start.
baseline: files.only=kill write appendonlydir/appendonly.aof.*.incr.aof consume-1 1
worlds: [process]
target: {kind: redis, version: 8.8.0, settings: {appendfsync: always}}
workload: {payload: 2000..3000, msg_timeout: 1m}
faults: files
files: {only: torn-write write appendonlydir/appendonly.aof.*.incr.aof consume-1 1}
