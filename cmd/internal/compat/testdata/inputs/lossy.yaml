# A kill loses the messages of this Redis. The recorder runs it in the vm world.
name: lossy
target: {kind: redis, settings: {appendonly: "no"}}
workload:
  consume: after-chaos
  producers: {count: 1, rate: 20/s}
  channels: [{name: single, consumers: 1, in_flight: 10}]
phases: {warm_up: {acks: 10, within: 10s}, chaos: 3s, recovery: 2s, drain: 5s}
faults:
  - {kind: pause, target: broker, for: 200ms}
  - {kind: kill, target: broker, for: 200ms}
properties: [no-data-loss]
