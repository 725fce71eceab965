# It needs PostgreSQL's initdb and postgres on PATH. Debian has them in /usr/lib/postgresql/*/bin.
# Run it with:       pip install -r requirements.txt && pestle systems install redis && pestle run app.yaml
# See it fail with:  pestle run app.yaml --set application.env.BUG=dual-write
name: app
about: Each order that an HTTP API accepts is announced on a Redis stream, wherever a process crashes.
target: {kind: redis, nodes: 1}

application:
  env: {DATABASE_URL: "postgresql://shop@{postgres.listen}/postgres", REDIS_URL: "{url}", BUG: none}
  processes:
    - name: postgres
      store: true
      user: nobody # if Pestle runs as root, which PostgreSQL refuses
      prepare: [initdb, --pgdata, "{dir}", --username, shop, --auth, trust, --encoding, UTF8, --no-sync]
      command: [postgres, -D, "{dir}", -h, "{listen.host}", -p, "{listen.port}", -c, "unix_socket_directories="]
      ready: {log: ready to accept connections}
      stop_signal: SIGINT
    - name: api
      command: [python3, shop.py, api, "{listen.host}", "{listen.port}"]
      ready: {port: true}
    - name: relay
      command: [python3, shop.py, relay]
  prepare: [python3, shop.py, schema]
  id: uuid
  input: '{"id": "{id}"}'
  send:
    http: {url: "http://{api.listen}/orders"}
  effects: {topic: order-events}

faults: standard
