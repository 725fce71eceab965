# The campaign "labelled/application" satisfies it, also when a later release decides.
subject: release-1
targets:
  - {kind: pestle, seeds: 1, properties: [no-lost-effects], accept: [changed-subject]}
