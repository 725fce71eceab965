# Run it with:       pestle run app.yaml
# See it fail with:  pestle run app.yaml --set application.env.BUG=ack-first
#                    pestle run app.yaml --set application.env.BUG=no-dedup
name: app
about: An order service stores each order exactly once, wherever it crashes.
target: {kind: pestle}

application:
  # The commands run in the directory of this file. {data} is empty at the start of each run.
  command: [python3, app.py, "{data}/orders.db", "{addresses}", "{topic}", "{channel}"]
  env: {BUG: none}
  instances: 2
  channel: billing
  input: '{"id": "{id}", "customer": "{key}"}'
  effects:
    command: [python3, app.py, "{data}/orders.db"] # prints the id of each stored order
  guarantee: exactly-once

workload: {topic: orders}

faults: standard
