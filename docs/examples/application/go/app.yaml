# Run it with:  pestle run app.yaml
# It fails, because main.go has a bug. The tutorial, docs/guides/application.md, fixes it.
name: orders
about: An order service stores every order, wherever it crashes.
target: {kind: pestle}

application:
  # The commands run in the directory of this file. {data} is empty at the start of each run.
  prepare: [go, build, -o, "{data}/orders", main.go]
  command: ["{data}/orders", "{data}/orders.txt", "{address}", "{topic}", "{channel}"]
  input: "order {id}"
  effects:
    command: ["{data}/orders", "{data}/orders.txt"] # prints each stored order

workload: {topic: orders}

faults: standard
