# Run it with: pestle run client/python/tests/service.yaml
name: python-service
about: A service with Pestle's Python library turns each order into one invoice, under the standard faults.
target: {kind: pestle, nodes: 3}

application:
  command: [python3, -B, service.py]
  env: {PYTHONPATH: ..}
  instances: 2
  input: "order {id}"
  effects: {topic: invoices}
  # The service derives each output's idempotency key from its input.
  guarantee: exactly-once

workload:
  topic: orders
  msg_timeout: 3s

faults: standard
