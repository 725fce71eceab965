# A short form of app.yaml, for the README. It fails, because main.go has a bug.
name: orders
about: An order service stores every order, at whichever step it crashes.
target: {kind: pestle}

application:
  prepare: [go, build, -o, "{data}/orders", main.go]
  command: ["{data}/orders", "{data}/orders.txt", "{address}", "{topic}", "{channel}"]
  input: "order {id}"
  effects:
    command: ["{data}/orders", "{data}/orders.txt"]

workload: {topic: orders}

faults: standard
standard: {skip: [outages, calls, deployments, joins, restarts, inputs, backlogs, races]} # only the crashes and holds at the steps
phases: {drain: 3m} # wait three of the broker's leases for a missing order, instead of 65 minutes
