# The common part of the fixtures in this folder. Each adds services that print what they see, and
# lets the worker wait for their end.
name: ${NAME}-alike
services:
  queue:
    image: ${NAME}/redis:7
    command: [redis-server, --protected-mode, "no", --appendonly, "yes"]
  worker:
    image: ${NAME}/redis:7
    command: [sh, /worker]
    volumes: ["./worker:/worker:ro"]
