# Three nodes of Pestle's broker to play with, on this machine only. The first start
# compiles Pestle in a container, which takes a few minutes.
#
#   docker compose up --wait        # returns when all three nodes are healthy
#   curl -fsS -d hello 'http://127.0.0.1:4151/pub?topic=orders'
#   docker compose kill node-2      # two of three go on
#   docker compose up --wait        # and node 2 catches up
#   curl -fsS 'http://127.0.0.1:4251/log?topic=orders&count=5&format=text'
#   docker compose down --volumes   # everything is gone
#
# Add --build after you change the source. With Go on this machine, no registry is needed:
#
#   CGO_ENABLED=0 GOOS=linux go build -o "bin/pestle-linux-$(go env GOARCH)" ./cmd/pestle
#   IMAGE_TARGET=prebuilt docker compose up --build --wait
#   docker compose down --volumes
#
# GO_IMAGE names another image to compile in, and PESTLE_IMAGE another tag for the result.

x-node: &node
  image: "${PESTLE_IMAGE:-pestle:dev}"
  pull_policy: never # node-1 builds the image for all nodes
  user: "65532:65532"
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  environment: # inside the container; the ports below are published on this machine's loopback
    PESTLE_TCP_ADDRESS: "0.0.0.0:4150"
    PESTLE_HTTP_ADDRESS: "0.0.0.0:4151"
  restart: "no"
  stop_grace_period: 10s
  healthcheck: # the image has no shell: the program asks itself
    test: ["CMD", "/pestle", "cluster", "ready", "--http=127.0.0.1:4151"]
    interval: 2s
    timeout: 5s
    start_period: 60s
    retries: 5

services:
  node-1:
    <<: *node
    build:
      context: .
      target: "${IMAGE_TARGET:-source}"
      args: ["IMAGE_TARGET=${IMAGE_TARGET:-source}", GO_IMAGE]
    hostname: node-1
    command: ["broker", "--data-path=/data", "--node-id=1", "--cluster=1=node-1:4160,2=node-2:4160,3=node-3:4160"]
    ports: ["127.0.0.1:4150:4150", "127.0.0.1:4151:4151"]
    volumes: ["node-1:/data"]
  node-2:
    <<: *node
    hostname: node-2
    command: ["broker", "--data-path=/data", "--node-id=2", "--cluster=1=node-1:4160,2=node-2:4160,3=node-3:4160"]
    ports: ["127.0.0.1:4250:4150", "127.0.0.1:4251:4151"]
    volumes: ["node-2:/data"]
  node-3:
    <<: *node
    hostname: node-3
    command: ["broker", "--data-path=/data", "--node-id=3", "--cluster=1=node-1:4160,2=node-2:4160,3=node-3:4160"]
    ports: ["127.0.0.1:4350:4150", "127.0.0.1:4351:4151"]
    volumes: ["node-3:/data"]

volumes:
  node-1: {}
  node-2: {}
  node-3: {}
