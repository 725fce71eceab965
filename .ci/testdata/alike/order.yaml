# The store's health check passes at any time, and leaves a trace if it comes before its interval.
# The services also have the first addresses of their network.
x-step: &step
  image: ${NAME}/redis:7
  volumes: ["./look:/look:ro", "steps:/steps"]
services:
  store:
    <<: *step
    command: [sh, -c, 'sleep 2; echo store >>/steps/order; exec redis-server --protected-mode no']
    healthcheck: {test: "echo check >>/steps/order", interval: 10s}
    networks: {default: {ipv4_address: 172.31.250.2}}
  first:
    <<: *step
    command: [sh, -c, 'sleep 1; echo first >>/steps/order; sh /look first']
    environment: {FIXED: "yes", PEER: 172.31.250.2}
    networks: {default: {ipv4_address: 172.31.250.3}}
    depends_on: {store: {condition: service_healthy}}
  second:
    <<: *step
    command: [sh, -c, 'echo second sees the order $$(head -n3 /steps/order)']
    depends_on: {first: {condition: service_completed_successfully}}
  queue:
    networks: {default: {ipv4_address: 172.31.250.4}}
  worker:
    depends_on: {second: {condition: service_completed_successfully}}
volumes: {steps: {}}
networks:
  default: {ipam: {config: [{subnet: 172.31.250.0/24}]}}
