# The campaign "effects" satisfies it.
targets:
  - {kind: pestle, seeds: 1, properties: [no-lost-effects, no-repeated-effects, application-invariant]}
