# yaml-language-server: $schema=schema.json
# The search for bugs in Pestle's broker. The weights count seeds, not CPU time.
# A change of the weights changes what a recorded seed runs.
name: hunt
about: A mix of lean, dense and general runs that searches for bugs in Pestle's broker.
mix:
  - {scenario: hunt-lean, weight: 13}
  - {scenario: hunt-dense, weight: 4}
  - {scenario: hunt-members, weight: 6}
  - {scenario: hunt-overload, weight: 3}
  - {scenario: hunt-full-disks, weight: 3}
  - {scenario: swarm, weight: 7}
  - {scenario: everything, weight: 4}
