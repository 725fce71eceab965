name: unacked-payload
target: {kind: rabbitmq, nodes: 1}
workload: {topic: mails}
application:
  command: [python3, service.py]
  env: {VERSION: buggy, BROKER_URL: "{url}", EFFECTS: "{data}/effects"}
  queue: spool
  input: '{"id": "{id}"}'
  prepare: [touch, "{data}/effects"]
  effects: {command: [cat, "{data}/effects"]}
faults: standard
