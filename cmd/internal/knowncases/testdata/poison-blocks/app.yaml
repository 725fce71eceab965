name: poison-blocks
target: {kind: redis, nodes: 1}
workload: {topic: things}
application:
  command: [./consumer]
  env: {VERSION: buggy, REDIS_URL: "{url}", EFFECTS: "{data}/effects"}
  group: bootstrap
  effects: {command: [cat, "{data}/effects"]}
faults: standard
