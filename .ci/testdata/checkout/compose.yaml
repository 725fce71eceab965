# A shop that charges each order at an outside payment provider. It knows nothing of Pestle.
name: ${NAME}
services:
  queue:
    image: ${NAME}/redis:7
    command: [redis-server, --dir, /data, --protected-mode, "no", --appendonly, "yes", --appendfsync, always]
    volumes: ["queue:/data"]
  api:
    image: ${NAME}/redis:7
    command: [python3, -u, /shop/api.py]
    volumes: ["./shop:/shop:ro"]
    ports: ["8000:8000"]
    depends_on: [queue]
  charge_worker: # its process has another name
    image: ${NAME}/redis:7
    command: [python3, -u, /shop/worker.py]
    environment:
      PAYMENTS_URL: "${PAYMENTS_URL:-https://api.payments.example/v1/charges}"
      BUG: "${BUG:-none}"
    volumes: ["./shop:/shop:ro", "database:/data"]
    depends_on: [queue]
volumes: {queue: {}, database: {}}
