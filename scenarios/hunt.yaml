# yaml-language-server: $schema=schema.json
# The search for bugs in Pestle's broker. The weights count seeds, not CPU time.
# A change of the weights changes what a recorded seed runs.
name: hunt
about: A mix of lean, dense and general runs that searches for bugs in Pestle's broker.
mix:
  - {scenario: hunt-lean, weight: 6}
  - {scenario: hunt-dense, weight: 10}
  - {scenario: hunt-members, weight: 12}
  - {scenario: hunt-overload, weight: 8}
  - {scenario: hunt-full-disks, weight: 4}
  - {scenario: swarm, weight: 3}
  - {scenario: everything, weight: 1}
