name: alike
compose: {files: [compose.yaml]}
target: {kind: redis, running: [{service: queue, address: "queue:6379"}]}
workload: {topic: orders}
application: {service: worker, group: billing, effects: {service: worker, command: [cat, /data/effects]}}
faults: standard
standard: {skip: [outages, stores, calls, steps, deployments, joins, restarts, backlogs, poison, races]}
