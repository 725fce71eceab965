services:
  built:
    build:
      context: .
      no_cache: true
      args: {WORD: "${FROM_FILE}"}
      secrets: [token]
      dockerfile_inline: |
        FROM ${NAME}/redis:7
        ARG WORD
        RUN --mount=type=secret,id=token mkdir /built && cp /run/secrets/token /built/ && echo "$$WORD" >/built/word
        COPY look /look
        CMD ["sh", "/look", "built", "/built"]
  worker:
    depends_on: {built: {condition: service_completed_successfully}}
secrets:
  token: {environment: TOKEN}
