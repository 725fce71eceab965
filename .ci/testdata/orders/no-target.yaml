name: orders-without-target
compose: {files: [compose.yaml]}
target: none
application:
  service: worker
  stores: [queue, ledger]
  in_memory: [ledger]
  send: {command: [python3, /worker.py, send]}
  effects: {service: ledger, command: [redis-cli, -e, smembers, invoices]}
faults: standard
standard: {outage: 2s, skip: [calls, steps, restarts]}
phases: {drain: 12s, recovery: 8s}
