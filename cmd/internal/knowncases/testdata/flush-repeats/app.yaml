name: flush-repeats
target: {kind: redis, nodes: 1}
application:
  command: [python3, service.py, work]
  instances: 2
  env: {VERSION: buggy, REDIS_URL: "{url}", DB: "{data}/app.db"}
  prepare: [python3, sql.py, "{data}/app.db", PRAGMA journal_mode=WAL, "CREATE TABLE events (id)"]
  send: {command: [python3, service.py, send]}
  effects: {command: [python3, -S, sql.py, "{data}/app.db", SELECT id FROM events ORDER BY rowid]}
  guarantee: exactly-once
  # A repeat after a crash is not the reported defect.
  promises: {crash: [no-loss, recovery]}
faults: standard
