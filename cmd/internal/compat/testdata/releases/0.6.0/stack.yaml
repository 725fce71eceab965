# Tests your code in a private copy of the Compose project: pestle run stack.yaml
# docs/guides/application.md explains the test, and docs/reference/scenario-keys.md every key.
name: checkout-589-work

target:
  kind: redis
  running:
    - {service: queue, address: "queue:6379"}

compose:
  files: [compose.yaml]
  services: [api, charge_worker, queue]   # their dependencies start too

application:
  service: [api, charge_worker]
  input: '{"order": "{id}"}'
  send:
    http:
      method: POST
      url: "http://api:8000/orders"
      headers:
        Host: "localhost:8000"
  effects:   # the call POST api.payments.example/v1/charges
    calls: "POST api.payments.example/v1/charges"
  guarantee: once-per-copy   # with at-least-once, the call may be repeated

phases:
  recovery: 20s   # the time that the broker may take to restart

faults: standard
