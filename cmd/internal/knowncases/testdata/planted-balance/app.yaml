name: planted-balance
target: {kind: redis, nodes: 1}
workload: {topic: orders}
application:
  command: [python3, service.py]
  env: {VERSION: buggy, REDIS_URL: "{url}", DB: "{data}/app.db"}
  group: billing
  input: '{"id": "{id}", "account": "{key}", "amount": 5}'
  prepare: [python3, sql.py, "{data}/app.db", PRAGMA journal_mode=WAL, "CREATE TABLE invoices (id PRIMARY KEY, account, amount)", "CREATE TABLE accounts (account PRIMARY KEY, balance)"]
  effects: {command: [python3, -S, sql.py, "{data}/app.db", SELECT id FROM invoices ORDER BY rowid]}
  invariant:
    - python3
    - -S
    - sql.py
    - "{data}/app.db"
    - >-
      SELECT account, 'has the balance', balance, 'but invoices of', sum(amount)
      FROM accounts JOIN invoices USING (account) GROUP BY account HAVING balance != sum(amount)
  guarantee: exactly-once
faults: standard
