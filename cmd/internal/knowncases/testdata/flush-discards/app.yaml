name: flush-discards
target: {kind: redis, nodes: 1}
workload: {topic: orders}
application:
  command: [python3, service.py]
  env: {VERSION: buggy, REDIS_URL: "{url}", DB: "{data}/app.db"}
  group: billing
  input: '{"id": "{id}", "account": "{key}", "amount": 5}'
  prepare: [python3, sql.py, "{data}/app.db", PRAGMA journal_mode=WAL, "CREATE TABLE events (id PRIMARY KEY)"]
  effects: {command: [python3, -S, sql.py, "{data}/app.db", SELECT id FROM events ORDER BY rowid]}
  guarantee: exactly-once
faults: standard
