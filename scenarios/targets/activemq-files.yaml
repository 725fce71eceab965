# yaml-language-server: $schema=../schema.json
# Run it with pestle campaign targets/activemq-files. See docs/guides/other-tools.md.
name: activemq-files
about: A kill and a failed call at every file operation of an ActiveMQ Artemis broker.
worlds: [process]
faults: files
target: {kind: activemq, settings: {messages: durable, thresholds: low}}
# The journal rolls after about a dozen messages. Those above 100 KiB get files of their own.
workload: {payload: 70KiB..110KiB, send: {timeout: 5s}}
phases: {recovery: 1m, drain: 1m}
