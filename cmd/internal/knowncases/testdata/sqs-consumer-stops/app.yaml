name: sqs-consumer-stops
target: none
application:
  command: [node, service.js, work, "{listen.host}", "{listen.port}"]
  env: {VERSION: buggy, SQS: "http://{sqs.listen}", EFFECTS: "{data}/effects", AWS_EC2_METADATA_DISABLED: "true", AWS_SDK_JS_SUPPRESS_MAINTENANCE_MODE_MESSAGE: "1"}
  processes:
    - {name: sqs, store: true, command: [python3, -m, moto.server, -H, "{listen.host}", -p, "{listen.port}"], ready: {port: true}}
  in_memory: [sqs] # the emulator keeps nothing on disk
  send: {command: [node, service.js, send]}
  effects: {command: [cat, "{data}/effects"]}
faults: standard
