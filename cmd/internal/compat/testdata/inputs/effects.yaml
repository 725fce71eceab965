# The example of pestle init --app python, with two effects and an invariant.
name: compat-effects
target: {kind: pestle}
application:
  command: [python3, app.py, "{data}/orders.db", "{addresses}", "{topic}", "{channel}"]
  env: {BUG: none}
  instances: 2
  channel: billing
  input: '{"id": "{id}", "customer": "{key}"}'
  effects:
    - name: order
      command: [python3, app.py, "{data}/orders.db"]
      guarantee: exactly-once
    - name: receipt
      command:
        - python3
        - -c
        - |
          import sqlite3, sys
          for row in sqlite3.connect(sys.argv[1], timeout=10).execute(sys.argv[2]):
              print(*row)
        - "{data}/orders.db"
        - SELECT id FROM seen
  invariant:
    - python3
    - -c
    - |
      import sqlite3, sys
      for row in sqlite3.connect(sys.argv[1], timeout=10).execute(sys.argv[2]):
          print(*row)
    - "{data}/orders.db"
    - SELECT id FROM orders GROUP BY id HAVING count(*) > 1
workload: {topic: orders}
faults: standard
standard: {skip: [outages, calls, deployments, joins, restarts, inputs, backlogs, poison, races], hold: 1s}
