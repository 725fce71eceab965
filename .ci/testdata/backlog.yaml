# The broker is killed while it holds a backlog, which target.durability=memory loses.
name: backlog
worlds: [sim]
workload:
  producers: {count: 1, rate: 50/s}
  payload: 100..200
  channels: [{name: ordered, consumers: 1, in_flight: 1}]
phases: {warm_up: {acks: 10}, chaos: 2s}
faults:
  - {name: absence, kind: kill, target: consumer-ordered, for: 500ms}
  - {kind: kill, target: broker, for: 100ms, after: {fault: absence, delay: 300ms}}
properties: [no-data-loss]
