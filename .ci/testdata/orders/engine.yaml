name: orders-engine
compose: {files: [compose.yaml], allow: [power-loss]}
target:
  kind: redis
  running: [{service: queue, address: "queue:6379"}]
  auth: {password_env: QUEUE_PASSWORD}
workload: {topic: orders, producers: {rate: 20/s}}
application:
  service: worker
  group: billing
  effects: {service: ledger, command: [redis-cli, -e, smembers, invoices]}
phases: {chaos: 58s, quiet: {every: 45s, for: 12s}}
faults:
  - {kind: pause, target: queue, for: 1s}
  - {kind: stop, target: queue, for: 300ms}
  - {kind: power-loss, target: ledger, for: 300ms}
  - {kind: kill, target: worker, for: 300ms}
  - {kind: latency, target: worker, peer: queue, delay: 50ms, for: 1s}
  - {kind: cut, target: worker, peer: ledger, for: 1s}
  - {kind: command, target: ledger, run: [redis-cli, client, kill, type, normal]}
