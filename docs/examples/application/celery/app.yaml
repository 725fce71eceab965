# Run it with:       pip install -r requirements.txt && pestle systems install rabbitmq && pestle run app.yaml
# See it fail with:  pestle run app.yaml --set application.env.BUG=ack-first
#                    pestle run app.yaml --set application.env.BUG=worker-lost
name: app
about: A Celery worker runs each task at least once, wherever it crashes.
target: {kind: rabbitmq, nodes: 1}

application:
  command: [python3, -m, celery, -A, tasks, worker, --concurrency, "2", --hostname, "worker-{instance}", --loglevel, info]
  env: {BROKER_URL: "{url}", INVOICES: "{data}/invoices", BUG: none}
  # Celery declares its own queues, and formats its own messages.
  send: {command: [python3, tasks.py]}
  effects: {command: [cat, "{data}/invoices"]}

faults: standard
