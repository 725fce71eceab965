# yaml-language-server: $schema=schema.json
# The faults depend on the target and the world, so this scenario also suits another
# system: give it with --set target.kind and --set target.nodes.
name: hazards
about: Every hazard that the broker promises to survive, and that the world can produce.
target: {nodes: 3}
workload:
  producers: {rate: 10/s, pending: 8}
faults: hazards
