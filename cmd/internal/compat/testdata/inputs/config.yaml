# A broker with its owner's configuration file.
name: compat-config
worlds: [process]
target: {kind: nats, nodes: 1, config: nats-server.conf}
workload:
  producers: {count: 1, rate: 20/s}
  channels: [{name: ordered, consumers: 1}]
phases: {warm_up: {acks: 5, within: 30s}, chaos: 10s}
faults:
  - {name: away, kind: kill, target: consumer-ordered, for: 600ms}
  - {kind: kill, target: broker, for: 400ms, after: {fault: away, delay: 300ms}}
properties: [no-data-corruption, no-phantom-messages, no-data-loss]
