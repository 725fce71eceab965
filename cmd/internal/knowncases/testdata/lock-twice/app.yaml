name: lock-twice
target: none
application:
  command: [python3, service.py, work]
  instances: 2
  env: {VERSION: buggy, DB: "{data}/app.db"}
  prepare: [python3, sql.py, "{data}/app.db", PRAGMA journal_mode=WAL, "CREATE TABLE jobs (id PRIMARY KEY, locked, attempt DEFAULT 1, done DEFAULT 0)", "CREATE TABLE results (id)"]
  send: {command: [python3, service.py, send]}
  effects: {command: [python3, -S, sql.py, "{data}/app.db", SELECT id FROM results ORDER BY rowid]}
  guarantee: exactly-once
faults: standard
