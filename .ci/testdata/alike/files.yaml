services:
  binds:
    image: ${NAME}/redis:7
    command: [sh, /look, binds, /settings, /cookie, /scratch, /state]
    volumes: ["./look:/look:ro", "./settings:/settings:ro", "./cookie:/cookie", "state:/state"]
    tmpfs: [/scratch]
  secrets:
    image: ${NAME}/redis:7
    command: [sh, /look, secrets, /run/secrets/file, /run/secrets/variable, /owned, /inline]
    volumes: ["./look:/look:ro"]
    secrets: [file, variable, {source: variable, target: /owned, uid: "999", gid: "998", mode: 0400}]
    configs: [{source: inline, mode: 0640}]
  worker:
    depends_on:
      binds: &done {condition: service_completed_successfully}
      secrets: *done
volumes: {state: {}}
secrets:
  file: {file: cookie}
  variable: {environment: TOKEN}
configs:
  inline: {content: "value: ${FROM_FILE}"}
