# Run it with:       pestle systems install kafka && pestle run app.yaml
# See it fail with:  pestle run app.yaml --set application.env.BUG=offsets-outside
name: app
about: A Java service turns each order into one invoice, wherever it crashes.
target: {kind: kafka, nodes: 1, settings: {acks: all, partitions: 4}}

application:
  # {release} is the installed Kafka release, which has the client library.
  prepare: [javac, -proc:none, -cp, "{release}/libs/*", -d, "{data}", Copier.java]
  command: [java, -Xmx128m, -XX:+UseSerialGC, "-XX:TieredStopAtLevel=1", -cp, "{data}:{release}/libs/*",
    Copier, "{addresses}", billing, "{instance}", "{topic}", "{output}"]
  env: {BUG: none}
  instances: 2
  group: billing
  effects: {topic: invoices}
  # An order that a producer's retry stored twice is two records, and gets two invoices.
  guarantee: once-per-copy
  order: by-key

workload: {topic: orders}

faults: standard
