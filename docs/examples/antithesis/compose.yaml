# Pestle's broker and its test template, for Antithesis. docs/guides/other-tools.md builds the images.
name: pestle
x-common: &common
  platform: linux/amd64
  init: true
  environment: {NO_COLOR: "1"}
services:
  node-1:
    <<: *common
    image: pestle
    container_name: node-1
    hostname: node-1
    command: [broker, --data-path=/data, --node-id=1, "--cluster=1=node-1:4160,2=node-2:4160,3=node-3:4160"]
  node-2:
    <<: *common
    image: pestle
    container_name: node-2
    hostname: node-2
    command: [broker, --data-path=/data, --node-id=2, "--cluster=1=node-1:4160,2=node-2:4160,3=node-3:4160"]
  node-3:
    <<: *common
    image: pestle
    container_name: node-3
    hostname: node-3
    command: [broker, --data-path=/data, --node-id=3, "--cluster=1=node-1:4160,2=node-2:4160,3=node-3:4160"]
  workload:
    <<: *common
    image: pestle-workload
    container_name: workload
    hostname: workload
    user: "0:0"
    command: [antithesis, setup]
    volumes: ["workload:/run/pestle"]
    environment:
      NO_COLOR: "1"
      PESTLE_NSQD_TCP: node-1:4150,node-2:4150,node-3:4150
      PESTLE_NSQD_HTTP: node-1:4151,node-2:4151,node-3:4151
volumes: {workload: }
