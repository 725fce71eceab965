# A broker that is already running. It is only planned.
name: running
target: {kind: nsq, running: [{address: "127.0.0.1:4150", http: "127.0.0.1:4151"}]}
workload:
  channels: [{name: a, consumers: 1}]
phases: {chaos: 10m}
