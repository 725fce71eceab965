# yaml-language-server: $schema=../../../scenarios/schema.json
# Small binlog files and requeued jobs make the server compact often. A kill loses a job
# only between two steps of a compaction, so this needs many seeds. The baseline has the
# default file size of 10 MB, which a run does not fill.
name: beanstalkd-compaction
about: beanstalkd loses an acknowledged job if it is killed while it compacts its binlog.
baseline: target.flags=[]
worlds: [process]
target: {kind: beanstalkd, settings: {binlog: always}, flags: [-s16384]}

workload:
  producers: {count: 2, rate: 25/s, pending: 4}
  channels:
    - {name: shared, consumers: 2, in_flight: 10, requeue: 20%, requeue_delay: 5s}

phases: {chaos: 80s, quiet: {every: 1h}, drain: 30s}

faults:
  - {kind: kill, target: broker, times: 50, for: 100ms}

properties: [no-data-loss]
