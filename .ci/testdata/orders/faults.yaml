name: orders-faults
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
phases: {chaos: 75s, quiet: {every: 60s, for: 12s}}
faults:
  - {kind: pause, target: queue, for: 1500ms}
  - {kind: stop, target: queue, for: 300ms}
  - {kind: power-loss, target: queue, for: 300ms}
  - {kind: out-of-memory, target: queue, for: 300ms}
  - {kind: cpu-slow, target: worker, factor: 100, for: 2s}
  - {kind: latency, target: worker, peer: queue, delay: 50ms, for: 1s}
  - {kind: loss, target: ledger, rate: 30%, for: 1s}
  - {kind: refuse, target: ledger, for: 1s}
  - {kind: reset, target: worker}
  - {kind: command, target: ledger, run: [redis-cli, client, kill, type, normal]}
  - {name: apart, kind: cut, target: monitor, peer: ledger, for: 7s}
  - {kind: kill, target: monitor, for: 200ms, after: {fault: apart, delay: 500ms}, overlap: on}
