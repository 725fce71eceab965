name: orders
compose: {files: [compose.yaml], allow: [power-loss]}
target:
  kind: redis
  running: [{service: queue, address: "queue:6379"}]
  auth: {password_env: QUEUE_PASSWORD}
workload: {topic: orders}
application:
  service: worker
  group: billing
  effects: {service: ledger, command: [redis-cli, -e, smembers, invoices]}
faults: standard
standard: {outage: 2s, hold: 1s}
phases: {drain: 12s, recovery: 8s}
