name: planted-two-effects
target: {kind: redis, nodes: 1}
workload: {topic: orders}
application:
  command: [python3, service.py]
  env: {VERSION: buggy, REDIS_URL: "{url}", DB: "{data}/app.db"}
  group: billing
  input: '{"id": "{id}", "account": "{key}", "amount": 5}'
  prepare: [python3, sql.py, "{data}/app.db", PRAGMA journal_mode=WAL, "CREATE TABLE invoices (id PRIMARY KEY)"]
  effects:
    - {name: invoice, command: [python3, sql.py, "{data}/app.db", SELECT id FROM invoices], guarantee: exactly-once}
    - {name: announcement, topic: invoiced}
faults: standard
