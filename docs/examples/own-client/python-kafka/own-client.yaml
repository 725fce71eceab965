# Run it with: pip install -r requirements.txt && pestle systems install kafka && pestle run own-client.yaml
#
# To run it beside an image of Kafka, build the Dockerfile as own-client, and add:
#   --set target.image=apache/kafka:4.4.0 --set workload.client.image=own-client
name: own-client
about: The Python client confluent-kafka uses three brokers, while its group rebalances and a leader is killed.
target: {kind: kafka, nodes: 3, settings: {partitions: 12}}

workload:
  client:
    command: [python3, client.py, "{role}.properties"]
  keys: 48
  producers: {count: 2, rate: 50/s, pending: 16}
  send: {timeout: 2s}
  channels:
    - {name: shared, consumers: 2, in_flight: 500, work: 200ms}

phases:
  warm_up: {acks: 100, within: 1m}
  quiet: {every: 40s, for: 30s}
  recovery: 20s
  drain: 2m

# A member holds messages and goes away. It joins again once the other one has taken over.
episodes:
  - {blow: stop, victim: member}
  - {blow: pause, victim: member, new_coordinator: on}
  - {blow: kill, victim: member}
  - {blow: kill, victim: leader}

properties:
  - no-data-corruption
  - no-phantom-messages
  - no-data-loss
  - delivery-guarantee
  - order-by-key
  - position-consistency
  - commit-monotonic
