# yaml-language-server: $schema=../../../scenarios/schema.json
# Each start creates a binlog file. The model can undo that, because the directory is not synced.
name: beanstalkd-directory
about: beanstalkd loses acknowledged jobs if a power loss removes its newest binlog file.
baseline: "faults.1={kind: power-loss, target: broker, times: 4, for: 300ms, after: {fault: absence, delay: 2s}}"
worlds: [process]
target: {kind: beanstalkd, settings: {binlog: always}}

workload:
  producers: {count: 2, rate: 5/s, pending: 4}
  channels:
    - {name: single, consumers: 1, in_flight: 10}

phases: {chaos: 50s, quiet: {every: 1h}, drain: 30s}

faults:
  - {name: absence, kind: kill, target: consumer, times: 4, for: 3s}
  - {kind: power-loss, model: untorn, target: broker, times: 4, for: 300ms, after: {fault: absence, delay: 2s}}

properties: [no-data-loss]
