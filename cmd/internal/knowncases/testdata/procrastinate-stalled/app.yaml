name: procrastinate-stalled
application:
  command: [python3, tasks.py, work]
  env: {VERSION: buggy, DB: "postgres://shop@{db.listen}/postgres?keepalives_idle=30&tcp_user_timeout=30000", EFFECTS: "{data}/effects"}
  processes:
    - name: db
      store: true
      user: nobody
      prepare: [initdb, -D, "{dir}", -U, shop, -A, trust, -E, UTF8, --no-sync]
      command: [postgres, -D, "{dir}", -h, "{listen.host}", -p, "{listen.port}", -c, "unix_socket_directories="]
      ready: {log: ready to accept connections}
      stop_signal: SIGINT
  prepare: [python3, tasks.py, migrate]
  send: {command: [python3, tasks.py, send]}
  effects: {command: [cat, "{data}/effects"]}
faults: standard
