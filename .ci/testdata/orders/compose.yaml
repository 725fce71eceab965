# A project that knows nothing of Pestle, with the obstacles that real files have.
name: ${NAME}
services:
  queue:
    image: ${NAME}/redis:7
    container_name: ${NAME}-queue
    init: true # a signal to the first process would not pause Redis
    command: [redis-server, /etc/redis.conf, --requirepass, "${QUEUE_PASSWORD}"]
    restart: unless-stopped
    cpus: 1.5
    mem_limit: 300m
    networks: [front]
    volumes: ["./redis.conf:/etc/redis.conf:ro", "./queue-data:/data"]
    healthcheck: {test: "nc 127.0.0.1 6379 </dev/null", interval: 1s}
  ledger:
    image: ${NAME}/redis:7
    command: [redis-server, /etc/redis.conf, --appendfsync, "${LEDGER_SYNC:-always}"]
    networks: [back]
    volumes: ["./redis.conf:/etc/redis.conf:ro", "ledger:/data"]
    healthcheck: {test: "redis-cli ping | grep PONG", interval: 1s}
  migrate:
    image: ${NAME}/redis:7
    command: [sh, -ec, 'date >>/settings/migrations; redis-cli -h ledger set schema "$$(cat /settings/schema)"']
    networks: [back]
    volumes: ["./settings:/settings"]
    depends_on: {ledger: {condition: service_healthy}}
  worker:
    build: {context: worker, args: {BASE: "${NAME}/redis:7"}}
    image: ${NAME}/worker:1
    user: "1000"
    read_only: true
    restart: on-failure
    environment:
      QUEUE_URL: "redis://:${QUEUE_PASSWORD}@${NAME}-queue"
      BUG: "${BUG:-none}"
      SETTINGS: "${DB_PW:-} ${SECRET_KEY_BASE:-} ${ENCRYPTION_KEY:-} ${ROUTING_KEY:-}"
    networks: [front, back]
    depends_on:
      queue: {condition: service_healthy}
      migrate: {condition: service_completed_successfully}
  monitor:
    image: ${NAME}/redis:7
    tty: true
    command: [sh, -c, 'date "+start %s"; while :; do redis-cli -h ledger ping && date "+reached %s"; sleep 0.3; done']
    networks: [back]
networks: {front: {}, back: {name: "${NAME}-back"}}
volumes:
  ledger: {name: "${NAME}-ledger", external: true}
