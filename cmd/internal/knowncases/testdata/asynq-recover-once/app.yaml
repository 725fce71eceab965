name: asynq-recover-once
target: {kind: redis, nodes: 1}
application:
  command: [billing, work]
  env: {VERSION: buggy, REDIS: "{address}"}
  send: {command: [billing, send]}
  effects: {command: [billing, list]}
faults: standard
