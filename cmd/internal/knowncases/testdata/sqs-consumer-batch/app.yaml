name: sqs-consumer-batch
target: {kind: redis, nodes: 1}
workload: {topic: orders}
application:
  command: [node, service.js]
  env: {VERSION: buggy, REDIS_URL: "{url}", EFFECTS: "{data}/effects", AWS_EC2_METADATA_DISABLED: "true", AWS_SDK_JS_SUPPRESS_MAINTENANCE_MODE_MESSAGE: "1"}
  group: billing
  input: '{"id": "{id}"}'
  prepare: [touch, "{data}/effects"]
  effects: {command: [cat, "{data}/effects"]}
  dead_letters: {topic: orders-failed}
  # A crash or a failed deletion repeats a message, also with the fix. A bad neighbour must not.
  promises: {bad-input: [no-loss, no-repeat, recovery]}
faults: standard
