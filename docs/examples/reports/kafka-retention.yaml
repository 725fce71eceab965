# https://lotusflare.com/blog/managing-kafka-offsets-to-avoid-data-loss/
#
# A consumer is away for longer than its topic keeps messages, and skips those that were
# deleted. That is what the configuration asks for, so the run passes, and no-data-loss counts
# them as "expired before a channel finished them".
name: kafka-retention
about: A consumer lags for longer than the retention of its topic.
worlds: [process]
target:
  kind: kafka
  flags: [--override=log.retention.ms=5000, --override=log.roll.ms=2000, --override=log.retention.check.interval.ms=1000]

workload:
  producers: {count: 1, rate: 20/s, pending: 4}
  send: {timeout: 4s}
  channels: [{name: single, consumers: 1, in_flight: 20}]

phases: {warm_up: {acks: 50, within: 2m}, chaos: 55s, quiet: {every: 1h, for: 30s}, recovery: 20s, drain: 30s}

faults:
  - {kind: stop, target: consumer-single, for: 45s}

properties: [no-data-loss]
