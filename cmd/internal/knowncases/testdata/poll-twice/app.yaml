name: poll-twice
target: {kind: redis, nodes: 1}
application:
  command: [./service, work]
  env: {VERSION: buggy, REDIS_URL: "{url}"}
  send: {command: [./service, send]}
  effects: {topic: done}
  guarantee: exactly-once
faults: standard
