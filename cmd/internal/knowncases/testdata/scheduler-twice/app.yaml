name: scheduler-twice
target: {kind: redis, nodes: 1}
workload: {topic: orders}
application:
  command: [python3, service.py, "{instance}"]
  instances: 2
  env: {VERSION: buggy, REDIS_URL: "{url}", DB: "{data}/app.db"}
  group: billing
  input: '{"id": "{id}", "account": "{key}", "amount": 5}'
  prepare: [python3, sql.py, "{data}/app.db", PRAGMA journal_mode=WAL, "CREATE TABLE runs (job PRIMARY KEY, id)"]
  effects: {command: [python3, -S, sql.py, "{data}/app.db", SELECT id FROM runs ORDER BY rowid]}
  guarantee: exactly-once
faults: standard
