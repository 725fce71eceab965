# It needs PostgreSQL's initdb, postgres and psql on PATH. Debian has them in /usr/lib/postgresql/*/bin.
# Run it with:       pip install -r requirements.txt && pestle run app.yaml
# See it fail with:  pestle run app.yaml --set application.env.BUG=claim-first
name: app
about: Each job of a PostgreSQL queue writes one invoice, wherever its worker crashes.
target: none

application:
  command: [python3, jobs.py, work]
  env: {DATABASE_URL: "postgresql://shop@{postgres.listen}/postgres", BUG: none}
  processes:
    - name: postgres
      store: true
      user: nobody # if Pestle runs as root, which PostgreSQL refuses
      prepare: [initdb, --pgdata, "{dir}", --username, shop, --auth, trust, --encoding, UTF8, --no-sync]
      command: [postgres, -D, "{dir}", -h, "{listen.host}", -p, "{listen.port}", -c, "unix_socket_directories="]
      ready: {log: ready to accept connections}
      stop_signal: SIGINT
  prepare: [python3, jobs.py, schema]
  send: {command: [python3, jobs.py, send]}
  effects:
    command: [psql, "postgresql://shop@{postgres.listen}/postgres", -XAtc, SELECT job FROM invoices ORDER BY serial]
  guarantee: exactly-once

faults: standard
