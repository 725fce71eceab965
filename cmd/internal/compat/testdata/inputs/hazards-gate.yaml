# The campaign "hazards-campaign" satisfies it.
targets:
  - {kind: pestle, seeds: 1, hazards: all, properties: [no-data-loss]}
