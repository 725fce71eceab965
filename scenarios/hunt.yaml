# yaml-language-server: $schema=schema.json
# The search for bugs in Pestle's broker. The weights count seeds, not CPU time;
# docs/results/detection.md has the measurements from which they were chosen.
name: hunt
about: The mix of runs that finds the most bugs of Pestle's broker for its CPU time.
mix:
  - {scenario: hunt-lean, weight: 12}
  - {scenario: hunt-dense, weight: 3}
  - {scenario: swarm, weight: 4}
  - {scenario: everything, weight: 1}
