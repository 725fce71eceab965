name: retry-move
target: {kind: redis, nodes: 1}
workload: {topic: orders}
application:
  command: [./service]
  env: {VERSION: buggy, REDIS_URL: "{url}", EFFECTS: "{data}/effects"}
  group: billing
  input: '{"id": "{id}"}'
  prepare: [touch, "{data}/effects"]
  effects: {command: [cat, "{data}/effects"]}
faults: standard
