name: paho-resubscribe
target: none
application:
  command: [python3, service.py, work]
  ready: {log: subscribed}
  env: {VERSION: buggy, MQTT: "{mqtt.listen}", EFFECTS: "{data}/effects"}
  processes:
    - {name: mqtt, store: true, command: [sh, mosquitto.sh, "{listen.host}", "{listen.port}", "{dir}"], ready: {port: true}}
  send: {command: [python3, service.py, send]}
  effects: {command: [cat, "{data}/effects"]}
faults: standard
