# A shop with an API, a queue and a worker. It knows nothing about Pestle.
services:
  queue:
    image: redis:7
    command: [redis-server, --dir, /data, --protected-mode, "no", --appendonly, "yes", --appendfsync, always]
    volumes: ["queue:/data"]
  api:
    image: python:3.15-slim
    command: [python3, -u, /shop.py, api]
    volumes: ["./shop.py:/shop.py:ro"]
    ports: ["127.0.0.1:8000:8000"]
    depends_on: [queue]
  worker:
    image: python:3.15-slim
    command: [python3, -u, /shop.py, worker]
    volumes: ["./shop.py:/shop.py:ro", "database:/data"]
    depends_on: [queue]
volumes: {queue: {}, database: {}}
