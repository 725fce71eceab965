# Run it with: pestle run client/testdata/service/service.yaml
name: go-service
about: A service with Pestle's Go library turns each order into one invoice, under the standard faults.
target: {kind: pestle, nodes: 3}

application:
  prepare: [go, build, -buildvcs=false, -o, "{data}/service", .]
  command: ["{data}/service"]
  instances: 2
  input: "order {id}"
  effects: {topic: invoices}
  # The service derives each output's idempotency key from its input.
  guarantee: exactly-once

workload:
  topic: orders
  msg_timeout: 3s

faults: standard
