name: hardened
compose: {files: [compose.yaml]}
target: {kind: redis, running: [{service: queue, address: "queue:6379"}]}
application:
  service: worker
  send: {service: worker, command: [send]}
  effects: {service: queue, command: [sh, -c, 'test "$LD_PRELOAD" && redis-cli -e LRANGE done 0 -1']}
  guarantee: at-least-once
phases: {drain: 12s, recovery: 20s}
faults: standard
standard: {only: outage/short-idle} # with seed 1, a graceful stop
