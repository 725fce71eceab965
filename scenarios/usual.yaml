# yaml-language-server: $schema=schema.json
# The smallest possible scenario. Every key that it leaves out has its default,
# which pestle plan usual shows.
name: usual
about: The default workload and phases, and every hazard on one node.
