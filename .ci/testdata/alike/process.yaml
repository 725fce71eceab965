x-look: &look
  image: ${NAME}/redis:7
  volumes: ["./look:/look:ro"]
services:
  plain: {<<: *look, command: [sh, /look, plain]}
  custom:
    <<: *look
    entrypoint: [sh, /look]
    command: [custom]
    user: "1000:1001"
    group_add: ["44"]
    working_dir: /data
    hostname: custom-host
    extra_hosts: ["partner:192.0.2.7"]
    ulimits: {nofile: 2000}
    environment: {NAMED: "yes", EMPTY: "", DOLLAR: "a$$b", QUOTED: "${FROM_FILE}", FROM_FILE: null}
  terminal: {<<: *look, command: [sh, /look, terminal], tty: true, stdin_open: true}
  limited: {<<: *look, command: [sh, /look, limited], init: true, cap_drop: [ALL], cap_add: [CHOWN]}
  worker:
    depends_on:
      plain: &done {condition: service_completed_successfully}
      custom: *done
      terminal: *done
      limited: *done
