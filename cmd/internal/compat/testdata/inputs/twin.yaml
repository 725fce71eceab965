# An existing broker with streams of its owner's. The recorder starts it, and sets target.running.
name: compat-twin
worlds: [process]
target: {kind: nats}
workload:
  producers: {count: 1, rate: 20/s}
  channels: [{name: ordered, consumers: 1}]
phases: {warm_up: {acks: 5, within: 30s}, chaos: 3s}
faults: []
properties: [no-data-corruption, no-phantom-messages]
