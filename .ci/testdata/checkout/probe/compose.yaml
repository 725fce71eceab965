# Adds a job that tries the stand-in for outside hosts.
services:
  probe:
    image: ${NAME}/redis:7
    user: "1000"
    read_only: true
    command: [python3, -u, /probe/probe.py]
    environment: {REQUESTS_CA_BUNDLE: /probe/own.pem}
    volumes: ["./probe:/probe:ro"]
    depends_on: [queue]
  absent:
    image: ${NAME}/redis:7
    networks: {default: {aliases: [absent.shop.example]}}
  queue:
    networks: {default: {aliases: [queue.shop.example]}}
  api:
    depends_on: {probe: {condition: service_completed_successfully}}
