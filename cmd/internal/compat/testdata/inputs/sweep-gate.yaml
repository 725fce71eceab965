# The campaign "sweep" satisfies it.
targets:
  - {kind: pestle, seeds: 3, properties: [no-data-loss, no-data-corruption, comes-back]}
