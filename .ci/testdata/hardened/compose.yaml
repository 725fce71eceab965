# Each service is confined in ways that a tracer could upset, and checks that it is. .ci/check-hardened
# makes the image.
x-confined: &confined
  image: ${NAME}/redis:7
  cap_drop: [ALL]
  read_only: true
  security_opt: [no-new-privileges]
  environment: {LD_PRELOAD: /lib/marker.so}
  volumes: [/data]

services:
  # It changes its user, and saves its data only when it gets its stop signal.
  queue:
    <<: *confined
    cap_add: [SETUID, SETGID]
    command: [confined, c0, "999", redis-server, --protected-mode, "no", --dir, /data, --save, "86400 1"]
    ports: ["16379:6379"]
    healthcheck: {test: [CMD, sh, -c, 'test "$$LD_PRELOAD" && redis-cli ping'], interval: 1s}

  # It starts as its own user under an init, and reaches the queue through the engine's machine.
  worker:
    <<: *confined
    user: "999"
    init: true
    command: [confined, "0", "", work]
    extra_hosts: ["host.docker.internal:host-gateway"]
    depends_on: {queue: {condition: service_healthy}}
