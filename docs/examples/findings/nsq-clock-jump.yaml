# yaml-language-server: $schema=../../../scenarios/schema.json
# nsqd derives message IDs from the time, and refuses publishes while its clock is behind
# an earlier reading. Progress is not required during a fault, so look for the gap in the
# report's chart of acknowledgements. The baseline has a negligible jump.
name: nsq-clock-jump
about: nsqd acknowledges no publish while its clock is set back.
baseline: faults.0.offset=1ms
worlds: [process]
target: {kind: nsq, version: 1.3.0}

phases: {chaos: 10s, drain: 30s}

faults:
  - {kind: clock-jump, target: broker, for: 3s, offset: -1h}

properties: [no-data-corruption]
