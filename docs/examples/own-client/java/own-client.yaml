# Run it with: pestle systems install kafka && pestle run own-client.yaml
name: own-client
about: Kafka's Java client uses three brokers, while leaders and consumers are stopped and killed.
target: {kind: kafka, nodes: 3, settings: {acks: all}}

workload:
  client:
    # {release} is the installed Kafka release. To test another version of the client, put its
    # JAR file first in the class path.
    command: [java, -Xmx256m, -XX:+UseSerialGC, "-XX:TieredStopAtLevel=1", -cp, "{release}/libs/*", Client.java]
    # The program passes settings that start with "producer." or "consumer." to the library.
    settings: {consumer.session.timeout.ms: 6000}
  producers: {count: 2, rate: 100/s, pending: 16}
  send: {timeout: 2s, tries: 8, backoff: 100ms}
  channels:
    - {name: single, consumers: 1, in_flight: 50}
    - {name: shared, consumers: 2, in_flight: 50}

phases:
  warm_up: {acks: 100, within: 1m}
  chaos: 65s
  quiet: {every: 40s, for: 25s}
  recovery: 15s
  drain: 1m

faults:
  - {kind: stop, target: leader, for: 100ms..1s}
  - {kind: kill, target: leader, for: 100ms..1s}
  - {kind: kill, target: consumer, times: 2, for: 100ms..1s}

properties:
  - no-data-corruption
  - no-phantom-messages
  - message-ordering
  - no-data-loss
  - producer-progress
  - consumer-progress
  - delivery-guarantee
  - position-consistency
  - commit-monotonic
