name: outbox-gap
target: {kind: redis, nodes: 1}
workload: {topic: orders}
application:
  env: {VERSION: buggy, DB: "postgresql://shop@{db.listen}/postgres?keepalives_idle=30&tcp_user_timeout=30000", REDIS_URL: "{url}"}
  processes:
    - name: db
      store: true
      user: nobody
      prepare: [initdb, -D, "{dir}", -U, shop, -A, trust, -E, UTF8, --no-sync]
      command: [postgres, -D, "{dir}", -h, "{listen.host}", -p, "{listen.port}", -c, "unix_socket_directories="]
      ready: {log: ready to accept connections}
      stop_signal: SIGINT
    - {name: billing, command: [python3, service.py, consume, "{instance}"], instances: 2}
    - {name: relay, command: [python3, service.py, relay]}
  prepare: [psql, "postgresql://shop@{db.listen}/postgres", -c, "CREATE TABLE outbox (n serial, id text PRIMARY KEY, sent bool DEFAULT false)"]
  group: billing
  field: order
  input: '{"id": "{id}"}'
  effects: {topic: events}
faults: standard
